#include "broker/migration/streams/offset_map.h"

#include <algorithm>
#include <iterator>

namespace warren::migration {

std::uint64_t OffsetMap::source_end() const {
  return runs_.empty() ? 0 : runs_.back().source + runs_.back().count;
}

std::uint64_t OffsetMap::destination_end() const {
  return runs_.empty() ? 0 : runs_.back().destination + runs_.back().count;
}

void OffsetMap::add(const Run& run) {
  if (!runs_.empty() && run.source == source_end() && run.destination == destination_end())
    runs_.back().count += run.count;
  else
    runs_.push_back(run);
}

std::optional<std::uint64_t> OffsetMap::translate(std::uint64_t next) const {
  const auto behind = std::ranges::upper_bound(runs_, next, {}, &Run::source);
  if (behind == runs_.begin()) return std::nullopt;
  const Run& run = *std::prev(behind);
  return run.destination + std::min(next - run.source, run.count);
}

OffsetMap OffsetMap::inverse() const {
  OffsetMap other;
  for (const Run& run : runs_)
    other.add({run.destination, run.source, run.count});
  return other;
}

OffsetMap OffsetMap::thinned(std::size_t limit) const {
  if (runs_.size() <= limit) return *this;
  OffsetMap fewer;
  for (std::size_t i = 0; i < limit; ++i)
    fewer.add(runs_[i * (runs_.size() - 1) / (limit - 1)]);
  return fewer;
}

}  // namespace warren::migration
