#include "broker/protocols/kafka/groups/pending_offsets.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "broker/protocols/kafka/groups/field_codec.h"

namespace warren::kafka {

namespace {

constexpr std::size_t bytes_per_group_producer = 160, bytes_per_pending_offset = 256;

std::size_t pending_offset_bytes(const std::string& topic, const std::string& metadata) {
  return bytes_per_pending_offset + 2 * topic.size() + metadata.size();
}

bool is_expired_producer(const PendingOffsets::Producer& producer, Stamp now) {
  return !producer.is_open && now >= producer.since.next(PendingOffsets::remembered_ms);
}

}  // namespace

// A coordinator ends a transaction before it opens the next, so one that is still open is an
// orphan, and is aborted.
ErrorCode PendingOffsets::open(const group_action::OpenTransaction& opening, Change& change) {
  const GroupTransaction& transaction = opening.transaction;
  const auto found = producers_.find(transaction.producer_id);
  if (found == producers_.end()) {
    if (change.room_bytes < bytes_per_group_producer) return ErrorCode::invalid_commit_offset_size;
  } else if (std::tie(transaction.epoch, transaction.number) <=
             std::tie(found->second.epoch, found->second.number)) {
    return check_open(transaction);
  }
  Producer& producer = edit(transaction.producer_id);
  close(producer);
  producer = {transaction.epoch, transaction.number,  true,
              change.now,        producer.last_write, opening.coordinator};
  ++open_count_;
  return ErrorCode::none;
}

ErrorCode PendingOffsets::check_open(const GroupTransaction& transaction) const {
  const auto found = producers_.find(transaction.producer_id);
  if (found == producers_.end()) return ErrorCode::invalid_txn_state;
  const Producer& producer = found->second;
  if (transaction.epoch < producer.epoch) return ErrorCode::invalid_producer_epoch;
  const bool is_open = producer.is_open && transaction.epoch == producer.epoch &&
                       (transaction.number == 0 || transaction.number == producer.number);
  return is_open ? ErrorCode::none : ErrorCode::invalid_txn_state;
}

ErrorCode PendingOffsets::write(std::int64_t producer_id, std::vector<TopicOffsets> topics,
                                Change& change) {
  if (!change.may_replace(producers_.at(producer_id).last_write)) return write_conflict;
  std::size_t growth = 0;
  for (const TopicOffsets& topic : topics)
    for (const PartitionOffset& offset : topic.partitions)
      growth += pending_offset_bytes(topic.topic, offset.metadata);
  if (growth > change.room_bytes) return ErrorCode::invalid_commit_offset_size;
  Producer& producer = edit(producer_id);
  producer.last_write = change.write();
  for (TopicOffsets& topic : topics)
    for (PartitionOffset& offset : topic.partitions) {
      const auto [at, is_new] = producer.offsets[topic.topic].try_emplace(offset.partition);
      if (!is_new) remove_from_index(topic.topic, offset.partition, at->second);
      at->second = {offset.stream,
                    offset.offset,
                    change.now,
                    producer.last_write,
                    std::move(offset.metadata),
                    offset.leader_epoch};
      add_to_index(topic.topic, offset.partition, at->second);
    }
  return ErrorCode::none;
}

// Without room, a marker that precedes its opening is not stored. That opening is then an orphan.
OffsetTable::Topics PendingOffsets::end(const group_action::EndTransaction& marker,
                                        Change& change) {
  const GroupTransaction& transaction = marker.transaction;
  const auto found = producers_.find(transaction.producer_id);
  if (found == producers_.end() ? change.room_bytes < bytes_per_group_producer
                                : transaction.number < found->second.number)
    return {};
  Producer& producer = edit(transaction.producer_id);
  const bool commits = marker.commits && transaction.number == producer.number;
  OffsetTable::Topics offsets = close(producer);
  producer = {std::max(producer.epoch, transaction.epoch), transaction.number, false, change.now,
              producer.last_write};
  if (commits) return offsets;
  // The client may have given up a write, which must not become part of its next transaction.
  producer.last_write = {0, change.next_number()};
  return {};
}

void PendingOffsets::truncate(const group_action::Truncate& truncate) {
  for (auto& [id, producer] : producers_)
    for (auto& [topic, partitions] : producer.offsets)
      for (auto& [partition, offset] : partitions)
        if (const auto end = truncate.ends.find(offset.stream);
            end != truncate.ends.end() && offset.offset > end->second) {
          offset.offset = end->second;
          offset.leader_epoch = -1;
          changed_.emplace(group_, id);
        }
}

void PendingOffsets::expire(Stamp now) {
  bytes_ -= bytes_per_group_producer * std::erase_if(producers_, [&](const auto& one) {
              if (!is_expired_producer(one.second, now)) return false;
              changed_.emplace(group_, one.first);
              return true;
            });
}

bool PendingOffsets::has_expired(Stamp now) const {
  return std::ranges::any_of(
      producers_, [now](const auto& one) { return is_expired_producer(one.second, now); });
}

bool PendingOffsets::has_topic(const std::string& topic) const {
  if (writers_.empty()) return false;
  const auto first = writers_.lower_bound({topic, 0, 0});
  return first != writers_.end() && std::get<std::string>(first->first) == topic;
}

std::optional<Write> PendingOffsets::last_write(const std::string& topic,
                                                std::int32_t partition) const {
  if (writers_.empty()) return std::nullopt;
  const auto after =
      writers_.upper_bound({topic, partition, std::numeric_limits<std::uint64_t>::max()});
  if (after == writers_.begin()) return std::nullopt;
  const auto& [last_topic, last_partition, number] = std::prev(after)->first;
  if (last_partition != partition || last_topic != topic) return std::nullopt;
  return Write{std::prev(after)->second, number};
}

std::vector<AssignedTopic> PendingOffsets::partitions() const {
  std::vector<AssignedTopic> topics;
  for (const auto& [key, writer] : writers_) {
    const auto& [topic, partition, number] = key;
    if (topics.empty() || topics.back().topic != topic) topics.push_back({topic, {partition}});
    if (topics.back().partitions.back() != partition) topics.back().partitions.push_back(partition);
  }
  return topics;
}

bool PendingOffsets::restore(std::int64_t producer_id, std::string_view bytes) {
  auto producer = decode_fields<Producer>(bytes);
  if (!producer || (!producer->is_open && !producer->offsets.empty())) return false;
  bytes_ += bytes_per_group_producer;
  for (const auto& [topic, partitions] : producer->offsets)
    for (const auto& [partition, offset] : partitions) {
      if (partition < 0) return false;
      add_to_index(topic, partition, offset);
    }
  if (producer->is_open) ++open_count_;
  return producers_.emplace(producer_id, *std::move(producer)).second;
}

PendingOffsets::Producer& PendingOffsets::edit(std::int64_t producer_id) {
  const auto [at, is_new] = producers_.try_emplace(producer_id);
  if (is_new) bytes_ += bytes_per_group_producer;
  changed_.emplace(group_, producer_id);
  return at->second;
}

void PendingOffsets::add_to_index(const std::string& topic, std::int32_t partition,
                                  const StoredOffset& offset) {
  writers_[{topic, partition, offset.write.number}] = offset.write.writer;
  bytes_ += pending_offset_bytes(topic, offset.metadata);
}

void PendingOffsets::remove_from_index(const std::string& topic, std::int32_t partition,
                                       const StoredOffset& offset) {
  writers_.erase({topic, partition, offset.write.number});
  bytes_ -= pending_offset_bytes(topic, offset.metadata);
}

OffsetTable::Topics PendingOffsets::close(Producer& producer) {
  if (std::exchange(producer.is_open, false)) --open_count_;
  for (const auto& [topic, partitions] : producer.offsets)
    for (const auto& [partition, offset] : partitions)
      remove_from_index(topic, partition, offset);
  return std::exchange(producer.offsets, {});
}

}  // namespace warren::kafka
