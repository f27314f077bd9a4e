// A scan reads all messages of a queue page by page, and changes nothing. Its cursor names only
// replicated state, so any leader of the group can continue it. Plain values.
// docs/internals/decisions/0044-searching-and-changing-messages.md.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/delivery.h"

namespace warren::queue {

enum class ScanScope : std::uint8_t {
  all,      // messages that were published with a delay, and then the queue in its order
  delayed,  // those and the delayed retries together, in order of their due times
};

// The position of a message in a scan. The default is before all messages.
struct ScanPosition {
  // At equal due times, retries come first.
  enum class Section : std::uint8_t { retries, delayed, queued };
  Section section = Section::retries;
  Stamp due;          // unless `queued`
  Ordinal ordinal;    // unless `delayed`
  MessageId message;  // only if `delayed`
  bool operator==(const ScanPosition&) const = default;
};

struct ScanCursor {
  // Messages of later entries are left out, so that publishers cannot prolong a scan. 0 starts one.
  EntryIndex newest;
  ScanPosition from;
  bool operator==(const ScanCursor&) const = default;
};

enum class MessageState : std::uint8_t { ready, unacknowledged, delayed };

struct ScannedMessage {
  ScanPosition position;
  MessageState state = MessageState::ready;
  std::uint64_t due_wall_ms = 0;  // if it is delayed: Unix time by the leader's clock
  Delivery delivery;              // `offset` is its ordinal, if it has one
};

struct ScanPage {
  std::vector<ScannedMessage> messages;  // it may be empty before the end
  EntryIndex newest;                     // for the next cursor
  std::optional<ScanPosition> next;      // none: the scan is complete
  std::uint64_t total = 0;               // the messages that are in the scope at present
  std::uint64_t unreadable = 0;          // messages left out because their entry is damaged
};

}  // namespace warren::queue
