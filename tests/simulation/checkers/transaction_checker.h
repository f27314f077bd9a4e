// TransactionChecker: what a transaction promises, seen from the logs. Within a group all of its
// publishes are one entry's, and what it settles goes only once all of them are there and none was
// refused, whatever crashes in between. Only one transaction that settles a message succeeds. One
// for a run.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue_group/queue_state.h"
#include "tests/simulation/clients/key.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

class TransactionChecker {
 public:
  using Place = std::tuple<GroupId, QueueId, MessageId>;
  struct Content {
    std::map<GroupId, std::set<Key>> published;
    std::vector<Place> settled;
  };

  explicit TransactionChecker(World& world) : world_(world) {}

  // Its client commits it, by a number of the run.
  void on_commit(std::uint64_t number, Content content);
  // Its client was told that one of the publishes is not accepted.
  void on_refused(std::uint64_t number);
  // Its client was told that it is committed.
  void on_committed(std::uint64_t number);
  // The entry has copies of stored messages, which are not publishes of their transactions.
  void on_regrouped(GroupId group, EntryIndex entry) { regrouped_.emplace(group, entry); }
  void on_entry(GroupId group, EntryIndex entry, const queue_group::EntryContents& contents);
  // Gone, of a queue from which transactions alone take.
  void on_settled(const Place& place);

 private:
  struct Commit {
    std::map<GroupId, std::set<Key>> published;
    std::set<GroupId> missing;  // no entry has them yet
    std::vector<Place> settled;
    bool refused = false;
  };
  void check(const Place& place);

  World& world_;
  std::map<std::uint64_t, Commit> commits_;
  std::map<Key, std::uint64_t> published_by_;
  std::map<Place, std::vector<std::uint64_t>> settled_by_;  // one after the other had it
  std::set<Place> gone_;
  std::set<std::pair<GroupId, EntryIndex>> regrouped_;
  std::set<Place> settled_by_success_;
};

}  // namespace warren::simulation
