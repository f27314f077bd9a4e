// OffsetTable: the committed offsets of one group. A snapshot stores them in blocks of neighbouring
// partitions, and the table records which blocks have changed. Owned by a Group; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/protocols/kafka/groups/change.h"
#include "broker/protocols/kafka/groups/group_command.h"

namespace warren::kafka {

struct StoredOffset {
  QueueId stream;
  std::int64_t offset = 0;
  Stamp committed_at;
  Write write;
  std::string metadata;
  std::int32_t leader_epoch = -1;
  bool is_unsaved = false;  // its block is among the changed ones

  static void fields(auto& self, auto& io) {
    io(self.stream, self.offset, self.leader_epoch, self.metadata, self.committed_at, self.write);
  }
};

struct OffsetBlock {
  static constexpr std::int32_t partitions = 64;

  std::uint64_t group = 0;  // its number
  std::string topic;
  std::int32_t index = 0;

  auto operator<=>(const OffsetBlock&) const = default;
};
using OffsetBlocks = std::set<OffsetBlock>;

class OffsetTable {
 public:
  using Partitions = std::map<std::int32_t, StoredOffset>;  // never empty
  using Topics = std::map<std::string, Partitions, std::less<>>;
  using Filter = std::function<bool(const std::string& topic, const StoredOffset&)>;

  // `changed` must outlive the table.
  OffsetTable(std::uint64_t group, OffsetBlocks& changed) : group_(group), changed_(changed) {}

  const Topics& topics() const { return topics_; }
  const StoredOffset* find(std::string_view topic, std::int32_t partition) const;
  // An estimate that is equal on all replicas.
  std::size_t memory_bytes() const { return bytes_; }
  // By how much put() would increase memory_bytes(), apart from the name of a new topic.
  static std::size_t growth(const StoredOffset* old, const PartitionOffset& offset);

  // Returns true unless it replaces an offset of the same stream. REQUIRES: the partition is not
  // negative.
  bool put(const std::string& topic, PartitionOffset offset, Write write, Stamp now);
  void erase(const std::string& topic, std::int32_t partition);
  void erase_if(const Filter& matches);

  void add_blocks(OffsetBlocks& blocks) const;
  // Returns nothing if the block is empty.
  std::optional<std::string> encode(const OffsetBlock& block) const;
  // Call it when the block is taken from the changed ones.
  void on_saved(const OffsetBlock& block);
  bool restore(const OffsetBlock& block, std::string_view bytes);

 private:
  Partitions& partitions_of(const std::string& topic);
  OffsetBlock block_of(const std::string& topic, std::int32_t partition) const {
    return {group_, topic, partition / OffsetBlock::partitions};
  }

  const std::uint64_t group_;
  OffsetBlocks& changed_;
  Topics topics_;
  std::size_t bytes_ = 0;
};

}  // namespace warren::kafka
