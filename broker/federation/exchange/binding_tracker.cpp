#include "broker/federation/exchange/binding_tracker.h"

#include <algorithm>
#include <utility>

namespace warren::federation {

namespace {

// The key that follows `last`, or else the first. REQUIRES: the map is not empty.
const UpstreamBinding& next_in_turn(const auto& map, const UpstreamBinding& last) {
  const auto next = map.upper_bound(last);
  return (next == map.end() ? map.begin() : next)->first;
}

}  // namespace

void BindingTracker::add(const UpstreamBinding& binding) {
  Wanted& wanted = wanted_[binding];
  if (wanted.destinations++ > 0) return;
  wanted.was_sent = to_unbind_.erase(binding) > 0;
  to_bind_.insert(binding);
}

void BindingTracker::remove(const UpstreamBinding& binding) {
  const auto found = wanted_.find(binding);
  if (found == wanted_.end() || --found->second.destinations > 0) return;
  if (found->second.was_sent) to_unbind_.insert(binding);
  to_bind_.erase(binding);
  refused_.erase(binding);
  wanted_.erase(found);
}

void BindingTracker::start_empty() {
  to_unbind_.clear();
  refused_.clear();
  for (auto& [binding, wanted] : wanted_) {
    wanted.was_sent = false;
    to_bind_.insert(to_bind_.end(), binding);
  }
}

void BindingTracker::start_unknown() {
  for (auto& [binding, wanted] : wanted_) {
    wanted.was_sent = true;
    to_bind_.insert(to_bind_.end(), binding);
  }
}

void BindingTracker::refresh(std::size_t count) {
  for (count = std::min(count, wanted_.size()); count > 0; --count) {
    last_refreshed_ = next_in_turn(wanted_, last_refreshed_);
    if (!refused_.contains(last_refreshed_)) to_bind_.insert(last_refreshed_);
  }
}

std::vector<BindingCommand> BindingTracker::take(std::size_t count) {
  std::vector<BindingCommand> commands;
  while (commands.size() < count && !to_bind_.empty()) {
    commands.push_back({std::move(to_bind_.extract(to_bind_.begin()).value()), true});
    wanted_.at(commands.back().binding).was_sent = true;
  }
  while (commands.size() < count && !to_unbind_.empty())
    commands.push_back({std::move(to_unbind_.extract(to_unbind_.begin()).value()), false});
  return commands;
}

void BindingTracker::put_back(const BindingCommand& command) {
  if (!is_current(command)) return;
  (command.is_bind ? to_bind_ : to_unbind_).insert(command.binding);
}

// An upstream that refuses an unbind has refused the bind too, or has changed the link's
// permissions. The next switch removes the binding in either case.
void BindingTracker::on_refused(const BindingCommand& command, std::string reason) {
  is_retrying_ = false;
  if (command.is_bind && is_current(command)) refused_[command.binding] = std::move(reason);
}

void BindingTracker::on_done(const BindingCommand& command) {
  if (refused_.erase(command.binding) == 0 || !std::exchange(is_retrying_, false)) return;
  for (const auto& [binding, reason] : refused_)
    to_bind_.insert(binding);
}

void BindingTracker::retry_refused() {
  if (refused_.empty()) return;
  last_retried_ = next_in_turn(refused_, last_retried_);
  to_bind_.insert(last_retried_);
  is_retrying_ = true;
}

bool BindingTracker::is_current(const BindingCommand& command) const {
  return wanted_.contains(command.binding) == command.is_bind;
}

}  // namespace warren::federation
