#include "broker/raft_group/group_meter.h"

#include <algorithm>
#include <utility>

namespace warren::raft_group {

void GroupMeter::on_status(const raft::Status& status) {
  // Another leader's entries may overwrite those that this member proposed.
  if (std::exchange(term_, status.term) != status.term || !status.is_leader) proposed_.clear();
  if (status.leader && std::exchange(term_with_leader_, status.term) != status.term) ++elections_;
  is_majority_ = status.is_leader && status.configuration.voters.size() == 1;
}

// A message from a leader implies a recent quorum, because a leader that has lost its quorum steps
// down within two election timeouts.
void GroupMeter::on_message(const raft::Message& message, BootTime now) {
  const bool from_leader = message.kind == raft::MessageKind::heartbeat_request ||
                           message.kind == raft::MessageKind::append_request;
  if (from_leader && message.term >= term_) majority_at_ = now;
}

void GroupMeter::end_turn(std::optional<BootTime> led_at, BootTime now) {
  if (is_majority_) led_at = now;
  if (led_at) majority_at_ = std::max(majority_at_, *led_at);
  for (auto entry = proposed_.rbegin(); entry != proposed_.rend() && entry->at == never; ++entry)
    entry->at = now;
}

void GroupMeter::on_applied(raft::Index index, BootTime now) {
  for (; !proposed_.empty() && proposed_.front().index <= index; proposed_.pop_front()) {
    last_commit_time_ = now - std::min(proposed_.front().at, now);
    commit_times_ns_.add(static_cast<std::uint64_t>(last_commit_time_.count()));
  }
}

void GroupMeter::on_entry_size(std::uint64_t bytes) {
  constexpr std::uint64_t most_entries = 8192;
  entry_bytes_ += bytes;
  if (++entries_ < most_entries) return;
  entries_ /= 2;
  entry_bytes_ /= 2;
}

BootTime GroupMeter::since_majority(BootTime now) const {
  return is_majority_ ? BootTime(0) : now - std::min(majority_at_, now);
}

}  // namespace warren::raft_group
