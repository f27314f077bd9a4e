// MemoryRetention: decides when the allocator keeps free memory. While much data passes through the
// store, each memtable would otherwise fault in the pages that the last one has returned. Pure; one
// owner. docs/internals/decisions/0005-one-budget-a-node.md.
#pragma once

#include <cstdint>

#include "broker/base/clock.h"

namespace warren::runtime {

// The bytes that this process has read from disks and written to them.
std::uint64_t disk_traffic_bytes();
// With false, the allocator's own thread returns free memory to the system within seconds. It may
// be asleep, and only a repeated call wakes it.
void retain_free_memory(bool retains);

class MemoryRetention {
 public:
  // Call it about once a second. Returns true if retains() must be passed to retain_free_memory().
  bool update(BootTime now, std::uint64_t traffic_bytes, bool is_memory_short);
  bool retains() const { return retains_; }

 private:
  bool retains_ = false;
  BootTime updated_at_{0}, changed_at_{0};
  std::uint64_t traffic_bytes_ = 0;
};

}  // namespace warren::runtime
