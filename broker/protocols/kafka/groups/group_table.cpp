// The keys of a snapshot, whose values field_codec.h encodes:
//
//   w                                             the counter
//   w | group u64                                 a GroupRecord
//   x | group u64 | 0 u8 | block u32 | topic      StoredOffsets by their partitions
//   x | group u64 | 1 u8 | producer id u64        a PendingOffsets::Producer
#include "broker/protocols/kafka/groups/group_table.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

#include "broker/protocols/kafka/groups/field_codec.h"
#include "broker/protocols/kafka/groups/group_part_id.h"
#include "broker/routing/hash.h"

namespace warren::kafka {

namespace {

constexpr char group_record_prefix = group_key_prefixes[0];
constexpr char offset_block_prefix = group_key_prefixes[1];
constexpr std::uint8_t committed_offsets_kind = 0, pending_offsets_kind = 1;

bool is_storable(const PartitionOffset& offset) {
  return offset.partition >= 0 && offset.stream &&
         offset.metadata.size() <= group_limits::offset_metadata_bytes;
}

bool is_well_formed_heartbeat(const group_action::Heartbeat& heartbeat) {
  if (heartbeat.member.id.empty()) return false;
  if (heartbeat.epoch == group_action::Heartbeat::joins && !(heartbeat.resolved && heartbeat.owned))
    return false;
  if (heartbeat.owned)
    for (const auto& [id, partitions] : *heartbeat.owned)
      if (!std::ranges::is_sorted(partitions)) return false;
  if (!heartbeat.resolved) return true;
  const std::vector<SubscribedTopic>& topics = heartbeat.resolved->topics;
  return std::ranges::adjacent_find(topics, std::greater_equal(), &SubscribedTopic::name) ==
         topics.end();
}

bool is_well_formed(const GroupAction& action) {
  if (const auto* heartbeat = std::get_if<group_action::Heartbeat>(&action))
    return is_well_formed_heartbeat(*heartbeat);
  if (const auto* restore = std::get_if<group_action::Restore>(&action))
    return is_storable(restore->offset);
  if (const auto* join = std::get_if<group_action::Join>(&action))
    return !join->member.id.empty() && join->protocols.size() <= group_limits::protocols;
  const auto* commit = std::get_if<group_action::Commit>(&action);
  if (const auto* pending = std::get_if<group_action::CommitInTransaction>(&action))
    commit = &pending->commit;
  if (commit == nullptr) return true;
  return !commit->topics.empty() && std::ranges::all_of(commit->topics, [](const auto& topic) {
    return !topic.partitions.empty() && std::ranges::all_of(topic.partitions, is_storable);
  });
}

bool creates_group(const GroupAction& action) {
  if (const auto* join = std::get_if<group_action::Join>(&action)) return join->is_new;
  if (const auto* heartbeat = std::get_if<group_action::Heartbeat>(&action))
    return heartbeat->epoch == group_action::Heartbeat::joins;
  if (const auto* commit = std::get_if<group_action::Commit>(&action))
    return commit->generation < 0;
  return std::holds_alternative<group_action::Restore>(action) ||
         std::holds_alternative<group_action::OpenTransaction>(action) ||
         std::holds_alternative<group_action::EndTransaction>(action);
}

ErrorCode error_without_group(const GroupAction& action) {
  if (std::holds_alternative<group_action::CommitInTransaction>(action))
    return ErrorCode::invalid_txn_state;
  const bool names_member = std::holds_alternative<group_action::Join>(action) ||
                            std::holds_alternative<group_action::Sync>(action) ||
                            std::holds_alternative<group_action::Leave>(action) ||
                            std::holds_alternative<group_action::Heartbeat>(action);
  return names_member ? ErrorCode::unknown_member_id : ErrorCode::group_id_not_found;
}

// The commands of one session keep their order, but those of two incarnations of a node do not.
std::uint64_t writer_id(SessionId session, std::uint64_t connection) {
  const std::uint64_t node = routing::hash_mix(session.node.value, 0);
  return routing::hash_mix(connection, routing::hash_mix(session.incarnation.value, node));
}

// `key` has been read up to the group's number.
bool restore_offsets(Group& group, ByteReader& key, std::string_view bytes) {
  const std::uint8_t kind = key.u8();
  if (kind == pending_offsets_kind) {
    const auto producer_id = static_cast<std::int64_t>(key.u64_be());
    return key.ok() && key.at_end() && group.pending_offsets().restore(producer_id, bytes);
  }
  const auto index = static_cast<std::int32_t>(key.u32_be());
  return key.ok() && kind == committed_offsets_kind &&
         group.offsets().restore({group.number(), std::string(key.rest()), index}, bytes);
}

}  // namespace

GroupOutcome GroupTable::apply(GroupCommand command, Term term,
                               const queue_group::PartContext& context) {
  if (std::holds_alternative<group_action::Barrier>(command.action)) return {};
  if (const auto* all = std::get_if<group_action::Truncate>(&command.action))
    return truncate(*all, context);
  if (!is_well_formed(command.action)) return {ErrorCode::invalid_request};
  const auto* timeouts = std::get_if<group_action::TimeOut>(&command.action);
  if (timeouts != nullptr && timeouts->term != term) return {ErrorCode::not_coordinator};
  const auto found = by_key_.find(command.key);
  const bool is_new = found == by_key_.end();
  if (is_new && !creates_group(command.action)) return {error_without_group(command.action)};
  Group& group = is_new ? create(command, context.now) : *found->second;
  const bool is_marker = std::holds_alternative<group_action::EndTransaction>(command.action);
  const auto [outcome, has_changed_record, is_deleted] =
      apply_to(group, std::move(command), context);
  if (has_changed_record || is_new || is_deleted) {
    changed_records_.insert(group.number());
    context.changes.insert(context.changes.end(), {group.number(), whole_group});
  }
  const bool is_stored = is_marker ? !group.pending_offsets().producers().empty()
                                   : outcome.error == ErrorCode::none ||
                                         outcome.error == ErrorCode::member_id_required;
  if (is_deleted || (is_new && !is_stored)) erase(group);
  return outcome.error == write_conflict ? GroupOutcome{write_conflict, counter_} : outcome;
}

GroupOutcome GroupTable::truncate(const group_action::Truncate& all,
                                  const queue_group::PartContext& context) {
  GroupOutcome outcome;
  for (auto& [number, group] : by_number_) {
    group_action::Truncate own;
    const auto add_ends = [&](const OffsetTable::Topics& topics) {
      for (const auto& [topic, partitions] : topics)
        for (const auto& [partition, offset] : partitions)
          if (const auto end = all.ends.find(offset.stream); end != all.ends.end())
            own.ends.insert(*end);
    };
    add_ends(group.offsets().topics());
    for (const auto& [id, producer] : group.pending_offsets().producers())
      add_ends(producer.offsets);
    if (own.ends.empty() ||
        !apply_to(group, {.action = std::move(own)}, context).has_changed_record)
      continue;
    changed_records_.insert(number);
    context.changes.insert(context.changes.end(), {number, whole_group});
    ++outcome.value;
  }
  return outcome;
}

Group::Applied GroupTable::apply_to(Group& group, GroupCommand command,
                                    const queue_group::PartContext& context) {
  Change change{.now = context.now,
                .counter = counter_,
                .writer = writer_id(context.session, command.connection),
                .seen = command.seen,
                .checks_new_instance = command.checks_new_instance.value_or(false),
                .room_bytes = memory_.room_for(group, command.action)};
  memory_.remove(group);
  const Group::Applied applied = group.apply(std::move(command), change);
  memory_.add(group);
  for (const std::uint64_t member : change.renewed)
    context.changes.insert(context.changes.end(), {group.number(), member});
  return applied;
}

const Group* GroupTable::find(const GroupKey& key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : found->second;
}

Group& GroupTable::insert(std::uint64_t number, GroupRecord&& record) {
  Group& group =
      by_number_.try_emplace(number, number, std::move(record), changed_blocks_, changed_producers_)
          .first->second;
  by_key_.emplace(group.record().key, &group);
  memory_.add(group);
  return group;
}

Group& GroupTable::create(const GroupCommand& command, Stamp now) {
  return insert(
      ++counter_,
      {.key = command.key, .catalog_index = command.catalog_index, .membership = Membership(now)});
}

void GroupTable::erase(Group& group) {
  group.offsets().add_blocks(changed_blocks_);
  for (const auto& [id, producer] : group.pending_offsets().producers())
    changed_producers_.emplace(group.number(), id);
  memory_.remove(group);
  by_key_.erase(group.record().key);
  by_number_.erase(group.number());
}

StatePart GroupTable::counter_part() const {
  return {std::string(1, group_record_prefix), encode_fields(counter_)};
}

StatePart GroupTable::record_part(std::uint64_t number) const {
  ByteWriter key(std::string(1, group_record_prefix));
  key.u64_be(number);
  const auto group = by_number_.find(number);
  if (group == by_number_.end()) return {key.take(), std::nullopt};
  return {key.take(), encode_fields(group->second.record())};
}

StatePart GroupTable::block_part(const OffsetBlock& block) const {
  ByteWriter key(std::string(1, offset_block_prefix));
  key.u64_be(block.group);
  key.u8(committed_offsets_kind);
  key.u32_be(static_cast<std::uint32_t>(block.index));
  key.raw(block.topic);
  const auto group = by_number_.find(block.group);
  if (group == by_number_.end()) return {key.take(), std::nullopt};
  return {key.take(), group->second.offsets().encode(block)};
}

StatePart GroupTable::producer_part(std::uint64_t number, std::int64_t producer_id) const {
  ByteWriter key(std::string(1, offset_block_prefix));
  key.u64_be(number);
  key.u8(pending_offsets_kind);
  key.u64_be(static_cast<std::uint64_t>(producer_id));
  const auto group = by_number_.find(number);
  if (group == by_number_.end()) return {key.take(), std::nullopt};
  const auto& producers = group->second.pending_offsets().producers();
  if (!producers.contains(producer_id)) return {key.take(), std::nullopt};
  return {key.take(), encode_fields(producers.at(producer_id))};
}

void GroupTable::snapshot(std::vector<StatePart>& parts) const {
  if (counter_ != 0) parts.push_back(counter_part());
  OffsetBlocks blocks;
  for (const auto& [number, group] : by_number_) {
    parts.push_back(record_part(number));
    group.offsets().add_blocks(blocks);
    for (const auto& [id, producer] : group.pending_offsets().producers())
      parts.push_back(producer_part(number, id));
  }
  for (const OffsetBlock& block : blocks)
    parts.push_back(block_part(block));
}

void GroupTable::take_changes(bool everything, std::vector<StatePart>& parts) {
  const auto add = [&](StatePart part) {
    if (!everything || !part.octets) parts.push_back(std::move(part));
  };
  if (std::exchange(saved_counter_, counter_) != counter_) add(counter_part());
  for (const std::uint64_t number : std::exchange(changed_records_, {}))
    add(record_part(number));
  for (const OffsetBlock& block : std::exchange(changed_blocks_, {})) {
    add(block_part(block));
    if (const auto group = by_number_.find(block.group); group != by_number_.end())
      group->second.offsets().on_saved(block);
  }
  for (const auto& [number, producer_id] : std::exchange(changed_producers_, {}))
    add(producer_part(number, producer_id));
  if (everything) snapshot(parts);
}

// The keys come in their order, so the counter precedes the records, and those their offsets.
bool GroupTable::restore(std::string_view key, std::string_view bytes) {
  ByteReader in(key);
  const bool is_block = in.u8() == offset_block_prefix;
  if (!is_block && in.at_end()) {
    saved_counter_ = counter_ = decode_fields<std::uint64_t>(bytes).value_or(0);
    return counter_ != 0;
  }
  const std::uint64_t number = in.u64_be();
  const auto group = by_number_.find(number);
  if (!is_block) {
    auto record = decode_fields<GroupRecord>(bytes);
    if (!in.ok() || !in.at_end() || number > counter_ || group != by_number_.end() || !record ||
        !record->membership.is_valid() || (record->consumers && !record->consumers->is_valid()) ||
        by_key_.contains(record->key))
      return false;
    insert(number, *std::move(record));
    return true;
  }
  if (group == by_number_.end()) return false;
  memory_.remove(group->second);
  const bool is_intact = restore_offsets(group->second, in, bytes);
  memory_.add(group->second);
  return is_intact;
}

}  // namespace warren::kafka
