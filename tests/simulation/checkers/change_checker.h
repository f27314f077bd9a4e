// ChangeChecker: an operator's changes reach only the messages that were chosen, and each result is
// true. One for a run.
#pragma once

#include <set>
#include <tuple>
#include <utility>

#include "broker/queue/effects.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class ChangeChecker {
 public:
  using Place = std::tuple<GroupId, QueueId, MessageId>;

  explicit ChangeChecker(World& world) : world_(world) {}

  void on_requested(const Place& place, queue::MessageAction action);
  // Every replica reports each change.
  void on_applied(GroupId group, const queue::ChangedMessage& changed);
  // `has_left`: the message has left its queue, in whatever way.
  void on_result(const Place& place, queue::ChangeResult result, bool has_left);

  bool was_deleted(const Place& place) const { return has(applied_, place, Result::deleted); }
  bool was_made_ready(const Place& place) const { return has(applied_, place, Result::made_ready); }

 private:
  using Result = queue::ChangeResult;
  using Results = std::set<std::pair<Place, Result>>;
  static bool has(const Results& results, const Place& place, Result result) {
    return results.contains({place, result});
  }
  void violation(const Place& place, const char* what);

  World& world_;
  Results requested_, applied_, reported_;
};

}  // namespace warren::simulation
