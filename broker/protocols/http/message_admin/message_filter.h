// MessageFilter: the conditions of a search, all of which a message must meet. Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/queue/admin/message_scan.h"

namespace warren::http {

enum class FilterVerdict : std::uint8_t {
  no,
  yes,
  incomplete,   // the text was not found, but the body could not be decompressed to its end
  needs_parts,  // the other conditions are met, and the body is large
};

struct MessageFilter {
  std::optional<queue::MessageState> state;
  std::string header;                // a name; empty: any message
  std::optional<std::string> value;  // of that header, or of an element of its array
  std::string key;                   // see message_has_key(); it may also be the routing key
  std::string text;                  // in the body

  bool reads_contents() const { return !header.empty() || !key.empty() || !text.empty(); }
  // Returns the verdicts on the first messages, at least one. It stops early after it has
  // decompressed a few MiB.
  std::vector<FilterVerdict> judge(std::span<const queue::ScannedMessage> messages) const;
};

// The view points into the content.
std::string_view content_encoding_of(const queue::Content& content);

}  // namespace warren::http
