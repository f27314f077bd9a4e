// RestoredState: the state of a message from a backup that an ordinary publish cannot express. It
// needs feature level 3. Plain value.
#pragma once

#include <algorithm>
#include <cstdint>

#include "broker/base/ids.h"

namespace warren::queue {

enum class RestoredAs : std::uint8_t {
  none,
  ready,
  redelivered,
  in_stream,
  dead_letter,
  // A migration's rows are described like in_stream, and need a position and feature level 4. See
  // Intake::enqueue_copy().
  copied_in_place,
  copied_to_end,
  end_of_copy,
  // A batch that replaces a row, if the command of a cleaning or regrouping follows it. It needs
  // feature level 4.
  replacement
};

// A place among the messages that one restore writes to one queue. It needs feature level 4.
// docs/internals/decisions/0038-resuming-a-restore.md.
struct RestorePosition {
  // No message has this index, so a publish with it only reports the index that the queue expects.
  static constexpr std::uint64_t query_index = UINT64_MAX;

  std::uint64_t restore = 0;  // a later restore has a higher id; 0: none
  std::uint64_t index = 0;

  explicit operator bool() const { return restore != 0; }
  bool operator==(const RestorePosition&) const = default;
};

// The reason with which a node refuses a restore whose positions were replaced.
inline constexpr char superseded_restore_reason[] =
    "a later restore has written to one of its queues";

struct RestoredState {
  // in_stream: the lowest offset that the message may get. dead_letter: its DeathReason.
  // Otherwise its age in milliseconds, or 0 if that is unknown.
  std::uint64_t number = 0;
  // in_stream: the age of the message. Otherwise the rest of its retry delay.
  std::uint64_t duration_ms = 0;
  // See Returns. For a batch, `returns` counts the records at its start that were duplicates.
  std::uint32_t returns = 0, failures = 0;
  RestoredAs as = RestoredAs::none;
  RestorePosition position{};

  // When a message that is restored at `now` entered its queue. Stamp() if that is unknown.
  Stamp arrival(Stamp now) const {
    const std::uint64_t age_ms = as == RestoredAs::in_stream ? duration_ms : number;
    if (as == RestoredAs::dead_letter || age_ms == 0) return Stamp();
    return Stamp(now.value - std::min(now.value, age_ms));
  }
  explicit operator bool() const { return as != RestoredAs::none; }
  bool operator==(const RestoredState&) const = default;
};

}  // namespace warren::queue
