#include "broker/cluster/catch_up/missing_bytes.h"

namespace warren::cluster {

std::uint64_t missing_bytes(const GroupExtent& group, MemberPosition member) {
  if (member.held >= group.commit) return 0;
  if (!member.takes_snapshot && member.held.next() >= group.first && group.mean_entry_bytes != 0)
    return (group.commit.value - member.held.value) * group.mean_entry_bytes;
  if (group.live.size() == 0) return 0;
  const double share = static_cast<double>(group.live.size_above(EntryIndex(member.held.value))) /
                       static_cast<double>(group.live.size());
  return static_cast<std::uint64_t>(share * static_cast<double>(group.stored_bytes));
}

}  // namespace warren::cluster
