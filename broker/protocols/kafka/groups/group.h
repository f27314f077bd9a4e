// Group: one of Kafka's groups, with its members and its offsets. It applies the commands that name
// it. Owned by a GroupTable; pure. docs/internals/decisions/0054-kafka-groups.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/groups/consumers/consumer_membership.h"
#include "broker/protocols/kafka/groups/group_limits.h"
#include "broker/protocols/kafka/groups/membership.h"
#include "broker/protocols/kafka/groups/offset_table.h"
#include "broker/protocols/kafka/groups/pending_offsets.h"

namespace warren::kafka {

// Everything of a group but its offsets. A snapshot stores it as one part.
struct GroupRecord {
  GroupKey key;
  // A catalog that has reached this index knows the group's vhost and all its streams.
  CatalogIndex catalog_index;
  std::uint64_t retention_ms = group_limits::default_retention_ms;
  Membership membership;
  std::optional<ConsumerMembership> consumers{};  // if it is set, `membership` is empty

  static void fields(auto& self, auto& io) {
    io(self.key, self.catalog_index, self.retention_ms, self.membership);
    io.trailing(self.consumers);
  }
};

class Group {
 public:
  // Tools can still describe a group for this long after it has lost everything.
  static constexpr std::uint64_t linger_ms = 600'000;

  struct Applied {
    GroupOutcome outcome{};
    bool has_changed_record = false;
    bool is_deleted = false;  // its table must erase it
  };

  // Both sets must outlive the group.
  Group(std::uint64_t number, GroupRecord record, OffsetBlocks& changed_blocks,
        GroupProducers& changed_producers);

  // REQUIRES: the partitions in the command are not negative.
  Applied apply(GroupCommand command, Change& change);
  // Returns nothing if a sweep would remove nothing, or the catalog is too old to tell.
  std::optional<group_action::Sweep> sweep_due(const catalog::Snapshot& catalog, Stamp now) const;

  std::uint64_t number() const { return number_; }
  const GroupRecord& record() const { return record_; }
  const Membership& membership() const { return record_.membership; }
  // Null for a classic group.
  const ConsumerMembership* consumers() const {
    return record_.consumers ? &*record_.consumers : nullptr;
  }
  GroupState state() const { return consumers() ? consumers()->state() : membership().state(); }
  const OffsetTable& offsets() const { return offsets_; }
  OffsetTable& offsets() { return offsets_; }
  const PendingOffsets& pending_offsets() const { return pending_; }
  PendingOffsets& pending_offsets() { return pending_; }
  // An estimate that is equal on all replicas.
  std::size_t memory_bytes() const {
    return record_bytes_ + offsets_.memory_bytes() + pending_.memory_bytes();
  }
  // The part of it that is due to joins. That is all of it, unless offsets keep the group.
  std::size_t member_bytes() const {
    return offsets_.topics().empty() && pending_.producers().empty() ? record_bytes_
                                                                     : membership_bytes_;
  }

 private:
  struct Applier;

  GroupOutcome join(group_action::Join join, Change& change);
  GroupOutcome heartbeat(const group_action::Heartbeat& heartbeat, Change& change);
  Applied commit(group_action::Commit commit, CatalogIndex catalog_index, Change& change);
  Applied commit_in_transaction(group_action::CommitInTransaction action,
                                CatalogIndex catalog_index, Change& change);
  ErrorCode admit_in_transaction(const group_action::Commit& commit) const;
  void end_transaction(const group_action::EndTransaction& marker, Change& change);
  ErrorCode check_offsets(const std::vector<TopicOffsets>& topics, CatalogIndex catalog_index,
                          const Change& change) const;
  ErrorCode delete_offsets(const group_action::DeleteOffsets& deletion, const Change& change);
  ErrorCode check_deletion(const Change& change) const;
  ErrorCode restore(group_action::Restore restore, CatalogIndex catalog_index, Change& change);
  Applied truncate(const group_action::Truncate& truncate, Change& change);
  // Returns true if the whole group is to be removed.
  bool sweep(const group_action::Sweep& sweep, Stamp now);
  OffsetTable::Filter expired_at(Stamp now) const;
  Stamp state_since() const;
  // See Membership::subscriptions().
  std::optional<std::set<std::string_view>> subscribed_names() const;
  bool is_abandoned(Stamp now) const;
  void measure_record();

  const std::uint64_t number_;
  GroupRecord record_;
  OffsetTable offsets_;
  PendingOffsets pending_;
  std::size_t membership_bytes_ = 0, record_bytes_ = 0;  // the second includes the first
};

}  // namespace warren::kafka
