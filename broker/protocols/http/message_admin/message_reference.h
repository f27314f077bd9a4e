// The text forms of a message's id and of a search's cursor. Both name the log in which they are
// valid, so that they are never applied to another. Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/catalog/snapshot.h"
#include "broker/protocols/http/visibility.h"
#include "broker/queue/admin/message_scan.h"

namespace warren::http {

// One queue in one group's log. A forced recovery, which can reuse the indexes of entries, changes
// the cluster's id.
struct QueueLog {
  std::uint32_t cluster = 0;
  QueueId queue;
  GroupId group;
  bool operator==(const QueueLog&) const = default;
};
QueueLog log_of(const catalog::Snapshot& catalog, const QueueLocation& location);

struct MessageReference {
  QueueLog log;
  MessageId message;
  Stamp due;  // see queue::MessageChange
  bool operator==(const MessageReference&) const = default;
};
// The due time follows an "@". The part before it stays the same when the message becomes ready.
std::string to_text(const MessageReference& reference);
std::optional<MessageReference> parse_message_reference(std::string_view text);

struct SearchCursor {
  QueueLog log;
  queue::ScanCursor scan;
  bool operator==(const SearchCursor&) const = default;
};
std::string to_text(const SearchCursor& cursor);
std::optional<SearchCursor> parse_search_cursor(std::string_view text);

}  // namespace warren::http
