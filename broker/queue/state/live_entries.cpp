#include "broker/queue/state/live_entries.h"

#include <iterator>

#include "broker/base/check.h"

namespace warren::queue {

void LiveEntries::add(EntryIndex entry, std::uint64_t references) {
  if (references == 0) return;
  references_ += references;
  auto& page = pages_[entry.value / page_span];
  if (!page) page = std::make_unique<Page>();
  std::uint8_t& count = page->counts[entry.value % page_span];
  if (count == 0) {
    ++page->used;
    ++region_of(entry);
    ++size_;
  }
  if (count == overflowed) {
    page->large[entry] += references;
  } else if (const std::uint64_t total = count + references; total >= overflowed) {
    count = overflowed;
    page->large[entry] = total;
    ++large_counts_;
  } else {
    count = static_cast<std::uint8_t>(total);
  }
}

bool LiveEntries::release(EntryIndex entry) {
  auto it = pages_.find(entry.value / page_span);
  CHECK(it != pages_.end(), "entry {} is not live", entry);
  Page& page = *it->second;
  std::uint8_t& count = page.counts[entry.value % page_span];
  CHECK(count != 0, "entry {} is not live", entry);
  --references_;
  if (count == overflowed) {
    auto large = page.large.find(entry);
    if (--large->second < overflowed) {
      count = static_cast<std::uint8_t>(large->second);
      page.large.erase(large);
      --large_counts_;
    }
    return false;
  }
  if (--count != 0) return false;
  --size_;
  if (--page.used == 0) pages_.erase(it);
  const auto region = regions_.find(entry.value / region_span);
  if (--region->second == 0 && region != std::prev(regions_.end())) regions_.erase(region);
  return true;
}

std::uint32_t& LiveEntries::region_of(EntryIndex entry) {
  const std::uint64_t number = entry.value / region_span;
  if (!regions_.empty()) {
    const auto last = std::prev(regions_.end());
    if (last->first == number) return last->second;
    if (last->second == 0) regions_.erase(last);
  }
  return regions_[number];
}

std::uint64_t LiveEntries::size_above(EntryIndex after) const {
  const std::uint64_t region = after.value / region_span, page = after.value / page_span;
  std::uint64_t count = 0;
  for (auto at = regions_.upper_bound(region); at != regions_.end(); ++at)
    count += at->second;
  for (auto at = pages_.upper_bound(page);
       at != pages_.end() && at->first * page_span / region_span == region; ++at)
    count += at->second->used;
  if (const auto at = pages_.find(page); at != pages_.end())
    for (std::uint64_t i = after.value % page_span + 1; i < page_span; ++i)
      count += at->second->counts[i] != 0 ? 1 : 0;
  return count;
}

std::uint64_t LiveEntries::references(EntryIndex entry) const {
  auto it = pages_.find(entry.value / page_span);
  if (it == pages_.end()) return 0;
  std::uint8_t count = it->second->counts[entry.value % page_span];
  return count == overflowed ? it->second->large.at(entry) : count;
}

std::size_t LiveEntries::memory_octets() const {
  constexpr std::size_t node = 64;  // a map's node and the page's allocation, estimated
  return pages_.size() * (sizeof(Page) + node) + large_counts_ * node / 2;
}

}  // namespace warren::queue
