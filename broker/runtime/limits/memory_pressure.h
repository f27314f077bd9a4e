// MemoryPressure: decides what a node gives up as its memory approaches the size at which the
// system would kill it. Pure; one owner. docs/production/memory.md.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/base/clock.h"

namespace warren::runtime {

class MemoryPressure {
 public:
  struct Usage {
    std::uint64_t bytes = 0, watermark = 0;
  };
  struct Verdict {
    bool is_critical = false, refuses_clients = false;
    // Connections that hold at least `least_bytes` are closed until `excess_bytes` are freed.
    std::uint64_t excess_bytes = 0, least_bytes = 0;
    Milliseconds next_check{0};
  };

  explicit MemoryPressure(std::uint64_t available_bytes) : available_bytes_(available_bytes) {}

  std::uint64_t available_bytes() const { return available_bytes_; }
  void set_available_bytes(std::uint64_t bytes) { available_bytes_ = bytes; }
  // Memory is critical above this size.
  std::uint64_t critical_bytes(std::uint64_t watermark) const;
  Verdict update(BootTime now, Usage usage);

 private:
  std::uint64_t available_bytes_;
  std::optional<BootTime> critical_since_, refusing_since_, urgent_since_;
};

}  // namespace warren::runtime
