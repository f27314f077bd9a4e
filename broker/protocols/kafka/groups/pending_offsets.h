// PendingOffsets: the transactions that are open in one group, with their offsets. It remembers an
// ended transaction for a while, to refuse a late opening. A snapshot has one part for each
// producer. Owned by a Group; pure. docs/internals/decisions/0054-kafka-groups.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/groups/consumer_protocol.h"
#include "broker/protocols/kafka/groups/offset_table.h"

namespace warren::kafka {

// The number of a group, and a producer id.
using GroupProducers = std::set<std::pair<std::uint64_t, std::int64_t>>;

class PendingOffsets {
 public:
  static constexpr std::uint64_t remembered_ms = 600'000;

  // A producer's latest transaction.
  struct Producer {
    std::int16_t epoch = 0;
    std::uint64_t number = 0;
    bool is_open = false;
    Stamp since;  // when it was opened or ended
    Write last_write;
    GroupId coordinator;
    OffsetTable::Topics offsets;

    static void fields(auto& self, auto& io) {
      io(self.epoch, self.number, self.is_open, self.since, self.last_write, self.coordinator,
         self.offsets);
    }
  };

  // `changed` must outlive it.
  PendingOffsets(std::uint64_t group, GroupProducers& changed) : group_(group), changed_(changed) {}

  ErrorCode open(const group_action::OpenTransaction& opening, Change& change);
  ErrorCode check_open(const GroupTransaction& transaction) const;
  // REQUIRES: check_open() has accepted the producer.
  ErrorCode write(std::int64_t producer_id, std::vector<TopicOffsets> topics, Change& change);
  // Returns the offsets that are committed. They take less memory in an OffsetTable than here.
  OffsetTable::Topics end(const group_action::EndTransaction& marker, Change& change);
  void truncate(const group_action::Truncate& truncate);
  void expire(Stamp now);

  const std::map<std::int64_t, Producer>& producers() const { return producers_; }
  bool has_open() const { return open_count_ > 0; }
  bool has_expired(Stamp now) const;
  bool has_topic(const std::string& topic) const;
  // The latest write of a pending offset for that partition.
  std::optional<Write> last_write(const std::string& topic, std::int32_t partition) const;
  // Those with a pending offset, sorted.
  std::vector<AssignedTopic> partitions() const;
  // An estimate that is equal on all replicas.
  std::size_t memory_bytes() const { return bytes_; }

  bool restore(std::int64_t producer_id, std::string_view bytes);

 private:
  Producer& edit(std::int64_t producer_id);
  void add_to_index(const std::string& topic, std::int32_t partition, const StoredOffset& offset);
  void remove_from_index(const std::string& topic, std::int32_t partition,
                         const StoredOffset& offset);
  OffsetTable::Topics close(Producer& producer);

  const std::uint64_t group_;
  GroupProducers& changed_;
  std::map<std::int64_t, Producer> producers_;
  // The writer of each pending offset, by its topic, its partition and the number of its Write.
  std::map<std::tuple<std::string, std::int32_t, std::uint64_t>, std::uint64_t> writers_;
  std::size_t bytes_ = 0, open_count_ = 0;
};

}  // namespace warren::kafka
