// What a queue remembers in order to discard duplicates, in the form that a backup has: its keys,
// its publishers' sequence numbers, and the ids of its recently committed prepared messages. Pure.
//
//   | section u8 | a slice of that section, encoded as in a snapshot |
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/queue/backup/time_shift.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

// Sections are ordered by time, so a position stays valid while the queue changes.
struct DeduplicationPosition {
  enum class Section : std::uint8_t { keys, publishers, committed, end };
  Section section = Section::keys;
  Stamp from;
};

// Returns the slice at that position and advances it, or nothing after the last slice.
std::optional<std::string> next_deduplication_slice(const QueueRecord& queue,
                                                    DeduplicationPosition& position);
// What the queue remembers already is newer, and is kept. Returns false if the slice is malformed.
bool merge_deduplication_slice(QueueRecord& queue, std::string_view slice, const TimeShift& shift);

}  // namespace warren::queue
