// For each log entry of a group: how many (queue, message) references its bodies still have. An
// octet an entry, so that millions of single-message entries stay cheap. Not written to snapshots:
// rebuilt from the message lists. Owned by a Machine; pure. docs/internals/design.md §2.
#pragma once

#include <array>
#include <boost/container/flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "broker/base/ids.h"

namespace warren::queue {

class LiveEntries {
 public:
  void add(EntryIndex entry, std::uint64_t references = 1);
  // True: that was the last reference. REQUIRES: one exists.
  bool release(EntryIndex entry);
  std::uint64_t references(EntryIndex entry) const;
  std::uint64_t size() const { return size_; }
  // The number of entries above `after` that have references. It visits the regions above `after`,
  // and the pages of only one.
  std::uint64_t size_above(EntryIndex after) const;
  std::uint64_t all_references() const { return references_; }

  // Calls visit(EntryIndex) for each entry above `after` that has references, in order, until it
  // returns false.
  template <typename Visit>
  void for_each(EntryIndex after, Visit&& visit) const {
    for (auto at = pages_.lower_bound(after.value / page_span); at != pages_.end(); ++at) {
      for (std::uint64_t i = 0; i < page_span; ++i) {
        const EntryIndex entry(at->first * page_span + i);
        if (entry > after && at->second->counts[i] != 0 && !visit(entry)) return;
      }
    }
  }

  std::size_t memory_octets() const;

 private:
  static constexpr std::uint64_t page_span = 256;
  static constexpr std::uint64_t region_span = 256 * page_span;
  static constexpr std::uint8_t overflowed = 255;  // the count is in `large`
  struct Page {
    std::array<std::uint8_t, page_span> counts{};
    std::uint32_t used = 0;  // entries with a count
    // In each page, so that a lookup does not slow down with the backlog.
    boost::container::flat_map<EntryIndex, std::uint64_t> large;
  };

  std::uint32_t& region_of(EntryIndex entry);

  std::map<std::uint64_t, std::unique_ptr<Page>> pages_;
  // The entries with a count in each region. The last region stays when it is empty, so that a
  // queue without a backlog allocates none for each message.
  std::map<std::uint64_t, std::uint32_t> regions_;
  std::uint64_t size_ = 0, references_ = 0, large_counts_ = 0;
};

}  // namespace warren::queue
