#include "tests/simulation/checkers/change_checker.h"

#include <fmt/format.h>

#include <array>

namespace warren::simulation {

void ChangeChecker::on_requested(const Place& place, queue::MessageAction action) {
  requested_.emplace(
      place, action == queue::MessageAction::deliver_now ? Result::made_ready : Result::deleted);
}

void ChangeChecker::on_applied(GroupId group, const queue::ChangedMessage& changed) {
  if (changed.result != Result::deleted && changed.result != Result::made_ready) return;
  const Place place{group, changed.message.queue, changed.message.message};
  applied_.emplace(place, changed.result);
  if (!has(requested_, place, changed.result)) violation(place, "was changed, but not chosen");
}

void ChangeChecker::on_result(const Place& place, Result result, bool has_left) {
  constexpr std::array cases{"chosen message deleted", "chosen message made ready",
                             "chosen message already gone", "chosen message held",
                             "chosen message not delayed"};
  ++world_.tally[cases.at(std::to_underlying(result))];
  const bool is_change = result == Result::deleted || result == Result::made_ready;
  if (is_change && !has(applied_, place, result))
    violation(place, "is reported as changed, but is not");
  if (result == Result::deleted && !reported_.emplace(place, result).second)
    violation(place, "is reported as deleted twice");
  if (result == Result::gone && !has_left) violation(place, "is reported as gone, but is there");
}

void ChangeChecker::violation(const Place& place, const char* what) {
  const auto& [group, queue, message] = place;
  world_.violation(fmt::format("queue {}: {}.{} {}", queue, message.entry, message.slot, what));
}

}  // namespace warren::simulation
