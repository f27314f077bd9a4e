// LightPublishers: whether a client that publishes little was recently active in any group that
// this node uses or replicates. Groups share the disks, so a flood in one delays all others.
// Shared by the lanes of a node; any thread.
#pragma once

#include <atomic>
#include <cstdint>

#include "broker/base/clock.h"

namespace warren::queue_group {

// Whether one turn of a channel, or one batch of a session, makes it count as a flood.
constexpr bool is_flood(std::uint64_t bytes, std::uint32_t messages) {
  return bytes >= 32u << 10 || messages >= 64;
}

// The minimum time for which a flood or a light publisher is remembered.
inline constexpr Milliseconds publisher_memory{1000};

class LightPublishers {
 public:
  // Rarely writes, so that the lanes do not contend for the value.
  void on_publish(BootTime now) {
    if (!are_active(now + publisher_memory))
      active_until_.store(now + publisher_memory * 9 / 8, std::memory_order_relaxed);
  }
  bool are_active(BootTime now) const {
    return now < active_until_.load(std::memory_order_relaxed);
  }

 private:
  std::atomic<BootTime> active_until_{BootTime(0)};
};

}  // namespace warren::queue_group
