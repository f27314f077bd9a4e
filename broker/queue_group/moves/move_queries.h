// The questions that a node asks a group's leader about a queue that is moving, and their answers.
// They are not stored. Pure values: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/ids.h"

namespace warren::queue_group {

enum class MoveQuestion : std::uint8_t {
  // Both take a list of MessagePlace, and answer with those that exist, in full.
  find_by_id = 0,
  find_by_ordinal = 1,
  claim = 2,     // takes the claims for one queue, and answers with a ClaimReply
  progress = 3,  // answers with a MoveProgress
};

// A message keeps its ordinal when its queue moves, but gets a new id.
struct MessagePlace {
  Ordinal ordinal;
  MessageId id;
  std::vector<MessageId> parts{};  // everything that a node may fetch of its body
};

Bytes encode_places(std::span<const MessagePlace> places);
// Returns nothing if malformed.
std::optional<std::vector<MessagePlace>> decode_places(std::string_view bytes);

struct MoveProgress {
  std::string waiting_for;  // empty while the move works
  std::uint64_t bytes_copied = 0;
  std::uint64_t bytes_total = 0;

  Bytes encode() const;
  // Returns nothing if malformed.
  static std::optional<MoveProgress> decode(std::string_view bytes);
};

}  // namespace warren::queue_group
