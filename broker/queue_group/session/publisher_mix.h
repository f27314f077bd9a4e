// PublisherMix: notices when a channel that publishes little shares a session with a flood, so that
// the flood can be given a smaller window. A part of SessionCommands; pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "broker/base/clock.h"
#include "broker/queue/client_command.h"

namespace warren::queue_group {

class PublisherMix {
 public:
  // `commands` are one client's turn, which is attributed to the channel of its first publish.
  // Returns true if they have publishes, and that channel is light.
  bool on_submit(std::span<const queue::ClientCommand> commands, BootTime now);
  // False if the light channels together send a substantial part of the bytes, because the smaller
  // window would slow them down too.
  bool has_light_beside_flood(BootTime now) const;

 private:
  void forget_old_turns(BootTime now);

  std::map<std::uint64_t, BootTime> floods_;  // by channel: when it stops counting as a flood
  std::uint64_t flood_bytes_ = 0, light_bytes_ = 0;  // recently published, while there was a flood
  BootTime next_cleanup_{}, light_until_{};
};

}  // namespace warren::queue_group
