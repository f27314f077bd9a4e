// GrowingWatermark: the memory watermark as the sum of a base and of the room that the index of
// stored messages needs. Clients' buffers and the marks below the alarm are fractions of the base,
// so a flood meets the same limits on a large node as on a small one. Pure; one owner.
// docs/production/memory.md.
#pragma once

#include <cstdint>

namespace warren::runtime {

// The highest default watermark of a machine or container with this much memory.
std::uint64_t watermark_cap(std::uint64_t memory_bytes);

class GrowingWatermark {
 public:
  struct Usage {
    std::uint64_t index_bytes = 0, resident_bytes = 0;
    std::uint64_t cap = 0;  // see watermark_cap()
  };

  GrowingWatermark(std::uint64_t base, bool grows_cache) : base_(base), grows_cache_(grows_cache) {}

  // The watermark has exactly this size from now on.
  void fix(std::uint64_t bytes);
  bool is_fixed() const { return is_fixed_; }
  void update(const Usage& usage);

  std::uint64_t bytes() const { return base_ + room_; }
  std::uint64_t base() const { return base_; }
  // What the index, and the cache that grows with it, add to the base.
  std::uint64_t room() const { return room_; }
  // The part of room() by which the cache of log entries may grow.
  std::uint64_t cache_bytes() const { return cache_bytes_; }
  // The watermark cannot grow beyond this.
  std::uint64_t highest() const { return highest_; }
  // True if the watermark has grown by all that the index needs, which therefore causes no
  // shortage.
  bool covers_index() const { return covers_index_; }
  // True if the index should get more memory soon.
  bool is_index_large() const { return is_index_large_; }

 private:
  std::uint64_t base_, highest_ = base_, room_ = 0, cache_bytes_ = 0;
  bool grows_cache_;
  bool is_fixed_ = false, covers_index_ = false, is_index_large_ = false;
};

}  // namespace warren::runtime
