#include "broker/protocols/kafka/groups/group.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

#include "broker/catalog/account_ids.h"
#include "broker/protocols/kafka/groups/consumer_protocol.h"

namespace warren::kafka {

namespace {

constexpr std::size_t bytes_per_group = 768;
// Marks an offset that was set to 0 because its stream was emptied. A restore replaces it.
constexpr std::uint64_t emptied_stream_writer = UINT64_MAX;

}  // namespace

struct Group::Applier {
  Applied operator()(const group_action::Barrier&) const { return {}; }
  Applied operator()(group_action::Join& join) const {
    return {group.join(std::move(join), change), true};
  }
  Applied operator()(group_action::Sync& sync) const {
    return {{group.record_.membership.sync(std::move(sync), change)}, true};
  }
  Applied operator()(const group_action::Leave& leave) const {
    if (auto& consumers = group.record_.consumers)
      return {{consumers->leave(leave.member, change)}, true};
    return {{group.record_.membership.leave(leave.member, change)}, true};
  }
  Applied operator()(const group_action::TimeOut& timeouts) const {
    if (auto& consumers = group.record_.consumers) consumers->time_out(timeouts, change);
    group.record_.membership.time_out(timeouts, change);
    return {{}, true};
  }
  Applied operator()(group_action::Commit& commit) const {
    return group.commit(std::move(commit), catalog_index, change);
  }
  Applied operator()(const group_action::DeleteOffsets& deletion) const {
    return {{group.delete_offsets(deletion, change)}};
  }
  Applied operator()(const group_action::Delete&) const {
    const ErrorCode error = group.check_deletion(change);
    return {{error}, false, error == ErrorCode::none};
  }
  Applied operator()(group_action::Restore& restore) const {
    return {{group.restore(std::move(restore), catalog_index, change)}, true};
  }
  Applied operator()(const group_action::Sweep& sweep) const {
    return {{}, false, group.sweep(sweep, change.now)};
  }
  Applied operator()(const group_action::Truncate& truncate) const {
    return group.truncate(truncate, change);
  }
  Applied operator()(const group_action::OpenTransaction& opening) const {
    return {{group.pending_.open(opening, change)}};
  }
  Applied operator()(group_action::CommitInTransaction& commit) const {
    return group.commit_in_transaction(std::move(commit), catalog_index, change);
  }
  Applied operator()(const group_action::EndTransaction& marker) const {
    group.end_transaction(marker, change);
    return {};
  }
  Applied operator()(const group_action::Heartbeat& heartbeat) const {
    return {group.heartbeat(heartbeat, change), true};
  }
  Applied operator()(const group_action::Assign& assign) const {
    if (auto& consumers = group.record_.consumers) consumers->assign(assign, change);
    return {{}, true};
  }

  Group& group;
  CatalogIndex catalog_index;
  Change& change;
};

Group::Group(std::uint64_t number, GroupRecord record, OffsetBlocks& changed_blocks,
             GroupProducers& changed_producers)
    : number_(number),
      record_(std::move(record)),
      offsets_(number, changed_blocks),
      pending_(number, changed_producers) {
  measure_record();
}

void Group::measure_record() {
  membership_bytes_ = membership().memory_bytes() + (consumers() ? consumers()->memory_bytes() : 0);
  record_bytes_ = bytes_per_group + 2 * (record_.key.vhost.size() + record_.key.name.size()) +
                  membership_bytes_;
}

// A backup's retention is older than that of a group which clients have used.
Group::Applied Group::apply(GroupCommand command, Change& change) {
  const bool sets_retention =
      command.retention_ms != 0 && command.retention_ms != record_.retention_ms &&
      (offsets_.topics().empty() || !std::holds_alternative<group_action::Restore>(command.action));
  Applied applied = std::visit(Applier{*this, command.catalog_index, change}, command.action);
  if (sets_retention && applied.outcome.error == ErrorCode::none) {
    record_.retention_ms = command.retention_ms;
    applied.has_changed_record = true;
  }
  if (applied.has_changed_record) measure_record();
  return applied;
}

// The first member of an empty group chooses its protocol.
GroupOutcome Group::join(group_action::Join join, Change& change) {
  if (consumers() && state() != GroupState::empty) return {ErrorCode::inconsistent_group_protocol};
  const GroupOutcome outcome = record_.membership.join(std::move(join), change);
  if (outcome.error == ErrorCode::none) record_.consumers.reset();
  return outcome;
}

GroupOutcome Group::heartbeat(const group_action::Heartbeat& heartbeat, Change& change) {
  if (consumers()) return record_.consumers->heartbeat(heartbeat, change);
  if (heartbeat.epoch != group_action::Heartbeat::joins) return {ErrorCode::unknown_member_id};
  if (state() != GroupState::empty) return {ErrorCode::group_id_not_found};
  ConsumerMembership first;
  const GroupOutcome outcome = first.heartbeat(heartbeat, change);
  if (outcome.error != ErrorCode::none) return outcome;
  record_.consumers = std::move(first);
  record_.membership = Membership(change.now);
  record_.membership.restore_protocol_type(std::string(consumer_protocol_type));
  return outcome;
}

Group::Applied Group::commit(group_action::Commit commit, CatalogIndex catalog_index,
                             Change& change) {
  ErrorCode error = consumers()
                        ? consumers()->admit_commit(commit)
                        : membership().admit_commit(commit.member, commit.generation, change);
  if (error != ErrorCode::none) return {{error}};
  // A member learned its generation after that began, so its commit is newer than anything before.
  if (commit.generation >= 0) change.seen = std::max(change.seen, membership().generation_start());
  error = check_offsets(commit.topics, catalog_index, change);
  if (error != ErrorCode::none) return {{error}};
  const Write write = change.write();
  bool has_new_stream = false;
  for (TopicOffsets& topic : commit.topics)
    for (PartitionOffset& offset : topic.partitions)
      has_new_stream |= offsets_.put(topic.topic, std::move(offset), write, change.now);
  if (!has_new_stream || catalog_index <= record_.catalog_index) return {};
  record_.catalog_index = catalog_index;
  return {{}, true};
}

Group::Applied Group::commit_in_transaction(group_action::CommitInTransaction action,
                                            CatalogIndex catalog_index, Change& change) {
  std::vector<TopicOffsets>& topics = action.commit.topics;
  ErrorCode error = pending_.check_open(action.transaction);
  if (error == ErrorCode::none) error = admit_in_transaction(action.commit);
  if (error == ErrorCode::none) error = check_offsets(topics, catalog_index, change);
  if (error == ErrorCode::none)
    error = pending_.write(action.transaction.producer_id, std::move(topics), change);
  if (error != ErrorCode::none || catalog_index <= record_.catalog_index) return {{error}};
  record_.catalog_index = catalog_index;
  return {{}, true};
}

// Older producers do not name a member. A rebalance does not refuse the commit, because the next
// owner of a partition waits for its pending offset.
ErrorCode Group::admit_in_transaction(const group_action::Commit& commit) const {
  const bool names_member = !commit.member.id.empty() || commit.member.instance_id;
  if (commit.generation < 0 && (!names_member || state() == GroupState::empty))
    return ErrorCode::none;
  if (!consumers()) return membership().check(commit.member, commit.generation);
  const ErrorCode error = consumers()->admit_commit(commit);
  return error == ErrorCode::stale_member_epoch ? ErrorCode::illegal_generation : error;
}

// Offsets take effect in the order of their writes, whatever the order of the markers is.
void Group::end_transaction(const group_action::EndTransaction& marker, Change& change) {
  for (auto& [topic, partitions] : pending_.end(marker, change))
    for (auto& [partition, offset] : partitions) {
      const StoredOffset* old = offsets_.find(topic, partition);
      if (old != nullptr && old->write.number > offset.write.number) continue;
      // A restore has replaced the topic, whose new streams have higher ids.
      if (old != nullptr && old->stream > offset.stream) continue;
      offsets_.put(topic,
                   {partition, offset.stream, offset.offset, offset.leader_epoch,
                    std::move(offset.metadata)},
                   offset.write, change.now);
    }
}

ErrorCode Group::check_offsets(const std::vector<TopicOffsets>& topics, CatalogIndex catalog_index,
                               const Change& change) const {
  std::size_t growth = 0;
  for (const TopicOffsets& topic : topics)
    for (const PartitionOffset& offset : topic.partitions) {
      const StoredOffset* old = offsets_.find(topic.topic, offset.partition);
      growth += OffsetTable::growth(old, offset);
      const std::optional<Write> pending = pending_.last_write(topic.topic, offset.partition);
      if (pending && !change.may_replace(*pending)) return write_conflict;
      if (old == nullptr) continue;
      if (!change.may_replace(old->write)) return write_conflict;
      // The sender may still know a deleted topic of that name.
      if (old->stream != offset.stream && catalog_index < record_.catalog_index)
        return ErrorCode::coordinator_not_available;
    }
  return growth > change.room_bytes ? ErrorCode::invalid_commit_offset_size : ErrorCode::none;
}

ErrorCode Group::delete_offsets(const group_action::DeleteOffsets& deletion, const Change& change) {
  if (state() != GroupState::empty) {
    if (membership().protocol_type() != consumer_protocol_type) return ErrorCode::non_empty_group;
    const auto subscriptions = subscribed_names();
    if (!subscriptions || subscriptions->contains(deletion.topic))
      return ErrorCode::group_subscribed_to_topic;
  }
  if (pending_.has_topic(deletion.topic)) return ErrorCode::group_subscribed_to_topic;
  for (const std::int32_t partition : deletion.partitions)
    if (const StoredOffset* old = offsets_.find(deletion.topic, partition);
        old != nullptr && !change.may_replace(old->write))
      return write_conflict;
  for (const std::int32_t partition : deletion.partitions)
    offsets_.erase(deletion.topic, partition);
  return ErrorCode::none;
}

ErrorCode Group::check_deletion(const Change& change) const {
  if (state() != GroupState::empty || pending_.has_open()) return ErrorCode::non_empty_group;
  for (const auto& [topic, partitions] : offsets_.topics())
    for (const auto& [partition, offset] : partitions)
      if (!change.may_replace(offset.write)) return write_conflict;
  return ErrorCode::none;
}

// Its retention begins again, or the offsets of an old backup would expire at once. Any commit may
// replace it.
ErrorCode Group::restore(group_action::Restore restore, CatalogIndex catalog_index,
                         Change& change) {
  const StoredOffset* old = offsets_.find(restore.topic, restore.offset.partition);
  if (old != nullptr && old->stream == restore.offset.stream &&
      old->write.writer != emptied_stream_writer)
    return ErrorCode::none;
  if (OffsetTable::growth(old, restore.offset) > change.room_bytes)
    return ErrorCode::invalid_commit_offset_size;
  offsets_.put(restore.topic, std::move(restore.offset), Write(), change.now);
  record_.membership.restore_protocol_type(std::move(restore.protocol_type));
  record_.catalog_index = std::max(record_.catalog_index, catalog_index);
  return ErrorCode::none;
}

Group::Applied Group::truncate(const group_action::Truncate& truncate, Change& change) {
  for (const auto& [topic, partitions] : offsets_.topics())
    for (const auto& [partition, old] : partitions)
      if (const auto end = truncate.ends.find(old.stream);
          end != truncate.ends.end() && old.offset > end->second)
        offsets_.put(
            topic, {partition, old.stream, end->second, -1, old.metadata},
            {end->second == 0 ? emptied_stream_writer : old.write.writer, old.write.number},
            old.committed_at);
  pending_.truncate(truncate);
  if (consumers() && state() != GroupState::empty) {
    record_.consumers->remove_all(change);
    return {{}, true};
  }
  if (membership().members().empty()) return {};
  record_.membership.remove_all(change);
  return {{}, true};
}

bool Group::sweep(const group_action::Sweep& sweep, Stamp now) {
  if (sweep.is_vhost_deleted) return true;
  const OffsetTable::Filter has_expired = expired_at(now);
  offsets_.erase_if([&](const std::string& topic, const StoredOffset& offset) {
    return std::ranges::binary_search(sweep.deleted_streams, offset.stream) ||
           (has_expired(topic, offset) && !pending_.has_topic(topic));
  });
  pending_.expire(now);
  return is_abandoned(now);
}

std::optional<group_action::Sweep> Group::sweep_due(const catalog::Snapshot& catalog,
                                                    Stamp now) const {
  if (catalog.index() < record_.catalog_index) return std::nullopt;
  if (!catalog::is_same_vhost(catalog, record_.key.vhost, record_.key.vhost_id))
    return group_action::Sweep{.is_vhost_deleted = true};
  group_action::Sweep sweep;
  bool is_due = is_abandoned(now) || pending_.has_expired(now);
  const OffsetTable::Filter has_expired = expired_at(now);
  for (const auto& [topic, partitions] : offsets_.topics())
    for (const auto& [partition, offset] : partitions) {
      if (catalog.queue(offset.stream) == nullptr) sweep.deleted_streams.push_back(offset.stream);
      is_due = is_due || (has_expired(topic, offset) && !pending_.has_topic(topic));
    }
  if (!is_due && sweep.deleted_streams.empty()) return std::nullopt;
  std::ranges::sort(sweep.deleted_streams);
  return sweep;
}

// An empty group keeps its offsets for the retention after its last member has left. A stable group
// of consumers loses only those of topics that no member subscribes to.
OffsetTable::Filter Group::expired_at(Stamp now) const {
  const auto is_old = [now, retention_ms = record_.retention_ms](Stamp since) {
    return now >= since && now.value - since.value >= retention_ms;
  };
  if (state() == GroupState::empty && is_old(state_since()))
    return [is_old](const std::string&, const StoredOffset& offset) {
      return is_old(offset.committed_at);
    };
  auto subscriptions = state() == GroupState::stable ? subscribed_names() : std::nullopt;
  return [is_old, subscriptions = std::move(subscriptions)](const std::string& topic,
                                                            const StoredOffset& offset) {
    return subscriptions && is_old(offset.committed_at) && !subscriptions->contains(topic);
  };
}

Stamp Group::state_since() const {
  return consumers() ? consumers()->state_since() : membership().state_since();
}

std::optional<std::set<std::string_view>> Group::subscribed_names() const {
  return consumers() ? consumers()->subscribed_names() : membership().subscriptions();
}

bool Group::is_abandoned(Stamp now) const {
  return state() == GroupState::empty && membership().pending().empty() &&
         offsets_.topics().empty() && pending_.producers().empty() &&
         now >= state_since().next(std::min(linger_ms, record_.retention_ms));
}

}  // namespace warren::kafka
