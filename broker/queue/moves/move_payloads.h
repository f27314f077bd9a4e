// The payloads of the steps that copy a queue's messages. Each decode() returns nothing for
// malformed input. Pure values: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/index/message_levels.h"

namespace warren::queue {

// Converts a time of the source group to the target's. Stamp() means "none" in both.
Stamp shift_stamp(Stamp source, std::int64_t shift_ms);

struct CopyStart {
  CatalogIndex move;          // the entry that began it
  std::int64_t shift_ms = 0;  // the target group's time minus the source's
  bool restarts = false;      // an existing copy must be dropped

  std::string encode() const;
  static std::optional<CopyStart> decode(std::string_view bytes);
};

// The contents are the publishes directly before the step, which name no queue.
struct CopiedPage {
  Ordinal from;                   // the level has no other messages from here to the last one
  std::vector<Message> messages;  // as in the source, by rising ordinals
  std::vector<OrderKey> keys;     // one for each message
  UploadId upload;                // has the parts of the last message, or is none
  std::uint64_t upload_bytes = 0;

  std::string encode() const;
  static std::optional<CopiedPage> decode(std::string_view bytes);
};

// The ordinals that a queue's messages have.
struct LiveRuns {
  struct Run {
    Ordinal first;
    std::uint64_t count = 0;
  };
  // Rising. Each level ends with an empty run at its next ordinal.
  std::vector<Run> runs;

  // Unpacks one block of each level.
  static LiveRuns of(const MessageLevels& messages);
  std::string encode() const;
  static std::optional<LiveRuns> decode(std::string_view bytes);
};

}  // namespace warren::queue
