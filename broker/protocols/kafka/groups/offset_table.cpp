#include "broker/protocols/kafka/groups/offset_table.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/groups/field_codec.h"

namespace warren::kafka {

namespace {

constexpr std::size_t bytes_per_offset = 128, bytes_per_offset_topic = 128;

auto offsets_in(auto& partitions, const OffsetBlock& block) {
  const std::int32_t first = block.index * OffsetBlock::partitions;
  return std::ranges::subrange(partitions.lower_bound(first),
                               partitions.upper_bound(first + (OffsetBlock::partitions - 1)));
}

}  // namespace

const StoredOffset* OffsetTable::find(std::string_view topic, std::int32_t partition) const {
  const auto partitions = topics_.find(topic);
  if (partitions == topics_.end()) return nullptr;
  const auto found = partitions->second.find(partition);
  return found == partitions->second.end() ? nullptr : &found->second;
}

std::size_t OffsetTable::growth(const StoredOffset* old, const PartitionOffset& offset) {
  const std::size_t metadata = offset.metadata.size();
  if (old == nullptr) return bytes_per_offset + metadata;
  return metadata - std::min(metadata, old->metadata.size());
}

OffsetTable::Partitions& OffsetTable::partitions_of(const std::string& topic) {
  const auto [at, is_new] = topics_.try_emplace(topic);
  if (is_new) bytes_ += bytes_per_offset_topic + topic.size();
  return at->second;
}

bool OffsetTable::put(const std::string& topic, PartitionOffset offset, Write write, Stamp now) {
  const auto [at, is_new] = partitions_of(topic).try_emplace(offset.partition);
  StoredOffset& stored = at->second;
  if (!stored.is_unsaved) changed_.insert(block_of(topic, offset.partition));
  bytes_ += (is_new ? bytes_per_offset : 0) + offset.metadata.size();
  bytes_ -= stored.metadata.size();
  const bool has_new_stream = stored.stream != offset.stream;
  stored = {offset.stream,       offset.offset, now, write, std::move(offset.metadata),
            offset.leader_epoch, true};
  return has_new_stream;
}

void OffsetTable::erase(const std::string& topic, std::int32_t partition) {
  const auto partitions = topics_.find(topic);
  if (partitions == topics_.end()) return;
  const auto erased = partitions->second.extract(partition);
  if (!erased) return;
  changed_.insert(block_of(topic, partition));
  bytes_ -= bytes_per_offset + erased.mapped().metadata.size();
  if (!partitions->second.empty()) return;
  bytes_ -= bytes_per_offset_topic + topic.size();
  topics_.erase(partitions);
}

void OffsetTable::erase_if(const Filter& matches) {
  std::vector<std::pair<std::string, std::int32_t>> found;
  for (const auto& [topic, partitions] : topics_)
    for (const auto& [partition, offset] : partitions)
      if (matches(topic, offset)) found.emplace_back(topic, partition);
  for (const auto& [topic, partition] : found)
    erase(topic, partition);
}

void OffsetTable::add_blocks(OffsetBlocks& blocks) const {
  for (const auto& [topic, partitions] : topics_) {
    std::int32_t last = -1;
    for (const auto& [partition, offset] : partitions)
      if (const std::int32_t index = partition / OffsetBlock::partitions;
          std::exchange(last, index) != index)
        blocks.insert({group_, topic, index});
  }
}

std::optional<std::string> OffsetTable::encode(const OffsetBlock& block) const {
  const auto partitions = topics_.find(block.topic);
  if (partitions == topics_.end()) return std::nullopt;
  const auto offsets = offsets_in(partitions->second, block);
  if (offsets.empty()) return std::nullopt;
  return encode_fields(Partitions(offsets.begin(), offsets.end()));
}

void OffsetTable::on_saved(const OffsetBlock& block) {
  if (const auto partitions = topics_.find(block.topic); partitions != topics_.end())
    for (auto& [partition, offset] : offsets_in(partitions->second, block))
      offset.is_unsaved = false;
}

bool OffsetTable::restore(const OffsetBlock& block, std::string_view bytes) {
  auto offsets = decode_fields<Partitions>(bytes);
  if (!offsets || offsets->empty()) return false;
  for (const auto& [partition, offset] : *offsets) {
    if (partition < 0 || partition / OffsetBlock::partitions != block.index) return false;
    bytes_ += bytes_per_offset + offset.metadata.size();
  }
  partitions_of(block.topic).merge(*offsets);
  return offsets->empty();
}

}  // namespace warren::kafka
