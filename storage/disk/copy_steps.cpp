#include "storage/disk/copy_steps.h"

#include <algorithm>
#include <utility>

namespace warren::storage {

namespace {

// Neighbouring tables share a range, up to `most_bytes`.
std::vector<KeyRange> ranges_of_tables(std::vector<KeyTable> tables, std::uint64_t last_file,
                                       bool all, std::uint64_t most_bytes) {
  std::ranges::sort(tables, {}, &KeyTable::first_key);
  std::vector<KeyRange> ranges;
  std::uint64_t room = 0;  // in the last range
  for (const KeyTable& table : tables) {
    const bool refers = table.oldest_file != 0 && table.oldest_file <= last_file;
    if (!refers && table.is_level_0) continue;
    if (!refers && !all) {
      room = 0;
    } else if (!ranges.empty() && table.bytes <= room) {
      ranges.back().last = std::max(ranges.back().last, table.last_key);
      room -= table.bytes;
    } else {
      ranges.push_back({table.first_key, table.last_key});
      room = most_bytes - std::min(most_bytes, table.bytes);
    }
  }
  return ranges;
}

}  // namespace

std::optional<CopyStep> next_copy_step(const SpacePlanConfig& config, const SpaceUse& use,
                                       std::vector<KeyTable> tables, CopyProgress progress,
                                       bool trims_all) {
  CopyStep step;
  std::uint64_t live = 0;
  bool is_last = true;
  for (const BlobFile& file : use.files) {
    if (file.number > progress.last_file) break;
    if (file.number > progress.done_through) {
      live += file.bytes - std::min(file.bytes, file.garbage);
      is_last = step.last_file == 0 || live <= config.step_bytes;
      if (!is_last) break;
      step.last_file = file.number;
    }
    ++step.files;
  }
  if (step.last_file == 0) return std::nullopt;
  step.ranges = use.key_bytes <= config.step_key_bytes
                    ? std::vector<KeyRange>(1)
                    : ranges_of_tables(std::move(tables), step.last_file, trims_all && is_last,
                                       config.step_key_bytes);
  return step;
}

}  // namespace warren::storage
