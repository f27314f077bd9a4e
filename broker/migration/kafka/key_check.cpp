#include "broker/migration/kafka/key_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/migration/kafka/committed_batches.h"
#include "broker/migration/kafka/copied_rows.h"
#include "broker/records/kafka/record_reader.h"

namespace warren::migration {

namespace {

struct KeyAtOffset {
  std::uint64_t offset = 0;
  std::size_t hash = 0;
  bool is_tombstone = false;
  std::size_t value_hash = 0;

  bool operator==(const KeyAtOffset&) const = default;
};

std::deque<KeyAtOffset> keys_in_batch(std::string_view batch, std::uint64_t offset) {
  std::deque<KeyAtOffset> keys;
  records::kafka::RecordReader reader(batch);
  for (records::kafka::Record record; reader.next(record);)
    if (record.key)
      keys.push_back({offset + record.offset_delta, std::hash<std::string_view>()(*record.key),
                      !record.value, std::hash<std::string_view>()(record.value.value_or(""))});
  return keys;
}

// A copied value is unmatched until the source shows its key, at the same offset or a later one. A
// value of the source that the copy lacks is unmatched until the source replaces it.
class KeyComparison {
 public:
  KeyComparison(const KafkaPlan& plan, const TopicCopy& topic, const PartitionCopy& partition,
                KeySlice slice)
      : plan_(plan),
        topic_(topic),
        partition_(partition),
        slice_(slice),
        rows_(plan, partition, partition.start) {}

  // The source may replace a key meanwhile, so it is read to its current end.
  Outcome<std::size_t> count_unmatched(PartitionReader& source) {
    for (std::uint64_t next = partition_.start, end = partition_.stable_end;
         next < end && !is_full();) {
      if (!plan_.report({})) return fault("the comparison was interrupted");
      const auto fetched = source.fetch(topic_, partition_, next);
      if (!fetched) return std::unexpected(fetched.error());
      CommittedBatches committed(*fetched, next);
      if (const Outcome<> matched = match(committed); !matched)
        return std::unexpected(matched.error());
      if (committed.position() == next) return fault("Kafka returns nothing at offset {}", next);
      next = committed.position();
      end = static_cast<std::uint64_t>(fetched->stable_end);
    }
    if (const Outcome<> read = read_copy_below(partition_.copied); !read)
      return std::unexpected(read.error());
    return unmatched_.size();
  }

 private:
  bool is_full() const { return unmatched_.size() >= max_unmatched_keys; }

  // In an open topic, a client's record may have replaced it. Retention may have passed it too.
  bool is_missing(const KeyAtOffset& key) const {
    if (key == last_copied_ || !slice_.contains(key.hash)) return false;
    if (last_copied_ && last_copied_->offset == key.offset) return true;
    return !key.is_tombstone && !topic_.is_open && key.offset < partition_.copied &&
           key.offset >= std::max(partition_.start, partition_.destination_start) &&
           (last_copied_ || !(topic_.settings.retention_ms || topic_.settings.retention_bytes));
  }

  Outcome<> match(CommittedBatches& committed) {
    while (true) {
      const auto next = committed.next();
      if (!next) return without_value(next);
      const std::optional<CopiedBatch>& batch = *next;
      if (!batch) return {};
      for (const KeyAtOffset& key : keys_in_batch(batch->bytes, batch->offset)) {
        if (Outcome<> read = read_copy_below(key.offset + 1); !read || is_full()) return read;
        if (is_missing(key))
          unmatched_.insert(key.hash);
        else
          unmatched_.erase(key.hash);
      }
    }
  }

  Outcome<> read_copy_below(std::uint64_t end) {
    while (!is_full()) {
      if (keys_.empty()) {
        if (rows_.at_end()) break;
        const auto row = rows_.next();
        if (!row) return without_value(row);
        keys_ = keys_in_batch(row->batch, row->offset);
        continue;
      }
      const KeyAtOffset key = keys_.front();
      if (key.offset >= end) break;
      keys_.pop_front();
      last_copied_ = key;
      if (key.is_tombstone)
        unmatched_.erase(key.hash);
      else if (key.offset >= partition_.start && slice_.contains(key.hash))
        unmatched_.insert(key.hash);
    }
    return {};
  }

  const KafkaPlan& plan_;
  const TopicCopy& topic_;
  const PartitionCopy& partition_;
  const KeySlice slice_;
  CopiedRows rows_;
  std::deque<KeyAtOffset> keys_;  // the rest of a row
  std::optional<KeyAtOffset> last_copied_;
  boost::unordered_flat_set<std::size_t> unmatched_;
};

}  // namespace

Outcome<std::size_t> count_in_slices(const std::function<Outcome<std::size_t>(KeySlice)>& compare) {
  std::size_t sum = 0;
  for (std::vector<KeySlice> slices(1); !slices.empty();) {
    const KeySlice slice = slices.back();
    slices.pop_back();
    Outcome<std::size_t> count = compare(slice);
    if (!count) return count;
    if (*count < max_unmatched_keys) {
      sum += *count;
    } else {
      slices.push_back({slice.index, 2 * slice.count});
      slices.push_back({slice.index + slice.count, 2 * slice.count});
    }
  }
  return sum;
}

Outcome<> compare_keys(PartitionReader& source, const KafkaPlan& plan, TopicCopy& topic,
                       const PartitionCopy& partition) {
  const auto count = count_in_slices([&](KeySlice slice) {
    return KeyComparison(plan, topic, partition, slice).count_unmatched(source);
  });
  if (!count)
    return fault("comparing the keys of partition {} of topic '{}': {}", partition.index,
                 topic.name, count.error());
  if (*count == 0) return {};
  topic.failure =
      topic.has_outlived_tombstones()
          ? fmt::format(
                "Kafka has removed {} of partition {} while the copy was behind for longer "
                "than delete.retention.ms, or has lost or replaced the records",
                quantity(*count, "key"), partition.index)
          : fmt::format("Kafka has lost or replaced the copied records of {} of partition {}",
                        quantity(*count, "key"), partition.index);
  topic.failure += ". Delete the topic at the destination";
  return {};
}

Outcome<> check_deleted_keys(PartitionReader& source, const KafkaPlan& plan, TopicCopy& topic) {
  const bool is_at_risk = topic.has_outlived_tombstones();
  for (PartitionCopy& partition : topic.partitions) {
    if (is_at_risk && partition.may_lack_tombstones)
      if (Outcome<> compared = compare_keys(source, plan, topic, partition); !compared)
        return compared;
    partition.may_lack_tombstones = false;
  }
  return {};
}

}  // namespace warren::migration
