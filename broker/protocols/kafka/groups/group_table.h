// GroupTable: the groups that one Raft group hosts. It creates and erases them, limits their
// memory, and writes and reads their parts of a snapshot. Owned by a GroupPart; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "broker/base/state_part.h"
#include "broker/protocols/kafka/groups/group.h"
#include "broker/protocols/kafka/groups/group_memory.h"
#include "broker/queue_group/parts/replicated_part.h"

namespace warren::kafka {

class GroupTable {
 public:
  // A PartContext's changes come in pairs: the number of a group, and the number of a member whose
  // session starts again, or this value if the group's membership has changed.
  static constexpr std::uint64_t whole_group = 0;

  GroupTable() = default;
  GroupTable(const GroupTable&) = delete;
  GroupTable& operator=(const GroupTable&) = delete;

  // `term` is that of the command's log entry.
  GroupOutcome apply(GroupCommand command, Term term, const queue_group::PartContext& context);

  const std::map<std::uint64_t, Group>& by_number() const { return by_number_; }
  const std::map<GroupKey, Group*>& by_key() const { return by_key_; }
  const Group* find(const GroupKey& key) const;
  std::size_t memory_bytes() const { return memory_.bytes(); }
  bool has_open_transactions() const { return memory_.has_open_transactions(); }

  // See ReplicatedPart.
  void snapshot(std::vector<StatePart>& parts) const;
  void take_changes(bool everything, std::vector<StatePart>& parts);
  bool restore(std::string_view key, std::string_view bytes);

 private:
  Group& insert(std::uint64_t number, GroupRecord&& record);
  Group& create(const GroupCommand& command, Stamp now);
  void erase(Group& group);
  GroupOutcome truncate(const group_action::Truncate& all, const queue_group::PartContext& context);
  Group::Applied apply_to(Group& group, GroupCommand command,
                          const queue_group::PartContext& context);
  StatePart counter_part() const;
  StatePart record_part(std::uint64_t number) const;
  StatePart block_part(const OffsetBlock& block) const;
  StatePart producer_part(std::uint64_t number, std::int64_t producer_id) const;

  // Since the last snapshot.
  std::set<std::uint64_t> changed_records_;
  OffsetBlocks changed_blocks_;
  GroupProducers changed_producers_;
  std::uint64_t saved_counter_ = 0;

  std::map<std::uint64_t, Group> by_number_;
  std::map<GroupKey, Group*> by_key_;
  std::uint64_t counter_ = 0;  // see Change
  GroupMemory memory_;
};

}  // namespace warren::kafka
