// PublisherMix: notices when a channel that publishes little shares a session with a flood, so that
// the flood can be given a smaller window. A part of SessionCommands; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>

#include "broker/base/clock.h"
#include "broker/queue/client_command.h"

namespace warren::queue_group {

class PublisherMix {
 public:
  // A channel floods if it publishes this many bytes, or this many messages, in one turn.
  static constexpr std::size_t flood_bytes = 32u << 10, flood_messages = 64;
  // How long a flood, and a light publisher beside it, are remembered at least.
  static constexpr Milliseconds memory{1000};

  // `commands` are one client's turn, which is attributed to the channel of its first publish.
  void on_submit(std::span<const queue::ClientCommand> commands, BootTime now);
  bool has_light_beside_flood(BootTime now) const { return now < mixed_until_; }

 private:
  std::map<std::uint64_t, BootTime> floods_;  // by channel: when it stops counting as a flood
  BootTime next_cleanup_{}, mixed_until_{};
};

}  // namespace warren::queue_group
