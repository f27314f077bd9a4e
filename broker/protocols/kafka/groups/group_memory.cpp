#include "broker/protocols/kafka/groups/group_memory.h"

#include <algorithm>
#include <variant>

#include "broker/protocols/kafka/groups/group_limits.h"

namespace warren::kafka {

namespace {

std::size_t bytes_below(std::size_t limit, std::size_t used) {
  return limit - std::min(limit, used);
}

bool adds_offsets(const GroupAction& action) {
  return std::holds_alternative<group_action::Commit>(action) ||
         std::holds_alternative<group_action::OpenTransaction>(action) ||
         std::holds_alternative<group_action::CommitInTransaction>(action) ||
         std::holds_alternative<group_action::EndTransaction>(action);
}

}  // namespace

void GroupMemory::add(const Group& group) {
  Usage& usage = by_vhost_[group.record().key.vhost];
  usage.member_bytes += group.member_bytes();
  usage.offset_bytes += group.memory_bytes() - group.member_bytes();
  if (group.pending_offsets().has_open()) ++groups_in_transactions_;
  bytes_ += group.memory_bytes();
}

void GroupMemory::remove(const Group& group) {
  const auto usage = by_vhost_.find(group.record().key.vhost);
  usage->second.member_bytes -= group.member_bytes();
  usage->second.offset_bytes -= group.memory_bytes() - group.member_bytes();
  if (usage->second.member_bytes + usage->second.offset_bytes == 0) by_vhost_.erase(usage);
  if (group.pending_offsets().has_open()) --groups_in_transactions_;
  bytes_ -= group.memory_bytes();
}

// A restore brings the vhosts' offsets in another order than that in which they once fitted.
std::size_t GroupMemory::room_for(const Group& group, const GroupAction& action) const {
  const std::size_t most = bytes_below(group_limits::host_bytes, bytes_);
  if (std::holds_alternative<group_action::Restore>(action)) return most;
  const Usage& usage = by_vhost_.at(group.record().key.vhost);
  const std::size_t own = adds_offsets(action) ? usage.offset_bytes : usage.member_bytes;
  return std::max(bytes_below(group_limits::shared_bytes, bytes_),
                  std::min(bytes_below(group_limits::guaranteed_bytes, own), most));
}

}  // namespace warren::kafka
