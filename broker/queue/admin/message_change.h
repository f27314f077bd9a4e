// The changes that an operator can make to a single message, and their results. Plain values.
// docs/internals/decisions/0044-searching-and-changing-messages.md.
#pragma once

#include <cstdint>

#include "broker/base/ids.h"

namespace warren::queue {

// Both enumerations are stored in the log.
enum class MessageAction : std::uint8_t {
  remove = 0,
  cancel = 1,       // removes the message only while it is delayed
  deliver_now = 2,  // ends its delay
};

enum class ChangeResult : std::uint8_t {
  deleted = 0,
  made_ready = 1,
  gone = 2,         // the queue no longer has the message
  held = 3,         // by a consumer or a transaction
  not_delayed = 4,  // also the result of any action on a message that a stream has appended
};

// It has a meaning only in the group whose log holds the message.
struct MessageChange {
  MessageAction action = MessageAction::remove;
  MessageId message;
  Stamp due;  // DelayedMessage::due, without which a delayed message is not found
  bool operator==(const MessageChange&) const = default;
};

}  // namespace warren::queue
