// The archive's limits and times. Only tests change them. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "broker/base/clock.h"

namespace warren::archive {

struct Config {
  // An object is closed at this size, and a node uploads so many at once. That bounds the memory.
  std::size_t object_bytes = 4u << 20;
  std::size_t log_uploads = 5, copy_uploads = 2;
  // Smaller runs of several groups share an object. A restore must read all shared objects.
  std::size_t shared_run_bytes = 256u << 10;
  // A request costs a restore about as much time as this many bytes.
  std::uint64_t request_bytes = 16u << 10;
  // The least amount of log after which a group writes a new state, and of garbage for a new base.
  std::uint64_t state_after_bytes = 64u << 20, base_after_bytes = 256u << 20;
  // A hold ends by itself. Its limit doubles after each cut that it has spoilt.
  Milliseconds shortest_hold{20}, longest_hold{640};
  Milliseconds idle_cut_period{10'000};
  Milliseconds job_time{2000};        // a node begins no further object of a job after this
  Milliseconds claim_period{60'000};  // between the checks of the claim, and between audits
  Milliseconds shortest_keep{10'000};
  // Sees each hold that ends on this node: how long it has lasted. Any reactor; may be empty.
  std::function<void(BootTime)> on_pause;
};

}  // namespace warren::archive
