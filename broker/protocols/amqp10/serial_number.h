// Arithmetic on the 32-bit counters of sessions and links, which wrap around. Pure: any thread.
// Source: RFC 1982; AMQP 1.0 §2.5.6, §2.6.7.
#pragma once

#include <cstdint>

namespace warren::amqp10 {

// Negative if `to` precedes `from`.
constexpr std::int32_t serial_distance(std::uint32_t from, std::uint32_t to) {
  return static_cast<std::int32_t>(to - from);
}

// A window or credit, which the peer counts from the last value of the counter that it has seen.
struct Allowance {
  std::uint32_t from = 0, size = 0;

  constexpr std::uint32_t left_at(std::uint32_t counter) const {
    const std::int32_t in_flight = serial_distance(from, counter);
    const auto used = static_cast<std::uint32_t>(in_flight < 0 ? 0 : in_flight);
    return size > used ? size - used : 0;
  }
};

}  // namespace warren::amqp10
