// SavedState: one item of a backup that is not a message, such as the keys that a queue remembers.
// Its bytes belong to a replicated part. docs/internals/backup-format.md has the layout. Decoded
// views point into the input. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/client_command.h"

namespace warren::queue {

struct SavedState {
  PartId part{};
  // In a backup, it belongs to this queue, or else to the vhost.
  QueueId queue;
  std::string_view vhost;
  // In a restore's request, `vhost` and this name its destination.
  std::string_view queue_name;
  std::int64_t wall_ahead_ms = 0;  // converts the times in `bytes` to the wall clock
  std::string_view bytes;

  static constexpr std::size_t max_per_request = 1024;
  // That time of the wall clock, as a time of the group that was backed up.
  Stamp group_time(std::uint64_t wall_ms) const {
    return Stamp(wall_ms - static_cast<std::uint64_t>(wall_ahead_ms));
  }
  void encode(ByteWriter& out) const;
  static std::optional<SavedState> decode(ByteReader& in);
  bool operator==(const SavedState&) const = default;
};

struct RestoreCommand {
  GroupId group;
  PartCommand command;
};

// Restores the state of a queue, whose new id is `target`. The payload is the present in the saved
// group's time, and then the bytes.
PartCommand restore_to_queue(const SavedState& state, QueueId target, std::uint64_t wall_ms);

}  // namespace warren::queue
