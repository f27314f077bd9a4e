// RestoredState: the state of a message from a backup that an ordinary publish cannot express. It
// needs feature level 3. Plain value.
#pragma once

#include <cstdint>

namespace warren::queue {

enum class RestoredAs : std::uint8_t { none, ready, redelivered, in_stream, dead_letter };

struct RestoredState {
  // in_stream: the lowest offset that the message may get. dead_letter: its DeathReason.
  std::uint64_t number = 0;
  // in_stream: the age of the message. Otherwise the rest of its retry delay.
  std::uint64_t duration_ms = 0;
  std::uint32_t returns = 0, failures = 0;  // see Returns
  RestoredAs as = RestoredAs::none;

  explicit operator bool() const { return as != RestoredAs::none; }
  bool operator==(const RestoredState&) const = default;
};

}  // namespace warren::queue
