// ReadHistory: decides from the recent reads of one linked log how the next value is read. Owned
// by a LinkedBlobReader; any thread. Decision 0031.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

namespace warren::storage {

struct FileRange {
  std::uint64_t begin = 0, end = 0;

  std::uint64_t size() const { return end - begin; }
};

class ReadHistory {
 public:
  // Records the read. Returns true for a large value that was not read recently. One that is read
  // again, for another consumer or for another queue in its entry, belongs in the page cache.
  bool should_read_directly(FileRange value, std::chrono::steady_clock::time_point now);
  // Records a read through the page cache, and returns what to request from the disk, which may be
  // nothing. It exceeds the value by at most a third of the adjacent values that were read before.
  // Parallel threads may record adjacent values in any order.
  FileRange range_to_prefetch(FileRange value);

 private:
  struct Run {
    FileRange read;
    std::uint64_t prefetched_end = 0;
  };

  std::mutex mutex_;
  std::vector<std::uint32_t> recent_until_s_;  // indexed by where a large value starts
  std::vector<Run> runs_;  // of concurrent readers; the one that was extended last is at the end
};

}  // namespace warren::storage
