#include "broker/cluster/catch_up/missing_bytes.h"

#include <algorithm>

namespace warren::cluster {

std::uint64_t missing_bytes(const GroupExtent& group, MemberPosition member) {
  if (member.held >= group.commit) return 0;
  if (!member.takes_snapshot && member.held.next() >= group.first && group.mean_entry_bytes != 0)
    return (group.commit.value - member.held.value) * group.mean_entry_bytes;
  const auto share = [](std::uint64_t bytes, std::uint64_t part, std::uint64_t whole) {
    if (part >= whole) return bytes;
    return static_cast<std::uint64_t>(static_cast<double>(bytes) * static_cast<double>(part) /
                                      static_cast<double>(whole));
  };
  const std::uint64_t lacked = group.live.size_above(EntryIndex(member.held.value));
  if (lacked == 0) return 0;
  const std::uint64_t newer = group.live.size_above(EntryIndex(member.applied.value));
  const std::uint64_t kept =
      share(member.stored_bytes, group.live.size() - newer, member.live_entries);
  const std::uint64_t missed = group.stored_bytes - std::min(group.stored_bytes, kept);
  // Staged bytes may be compressed, so they only limit the estimate from above.
  const std::uint64_t by_count = share(missed, lacked, newer);
  return member.staged_bytes < missed ? std::min(by_count, missed - member.staged_bytes) : by_count;
}

}  // namespace warren::cluster
