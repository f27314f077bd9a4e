#include "broker/protocols/http/message_admin/message_reference.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

namespace warren::http {

namespace {

// Reads hexadecimal numbers, and ignores what separates them. A caller checks the text by writing
// the result again, which also finds numbers that were too large.
class HexFields {
 public:
  explicit HexFields(std::string_view text) : rest_(text) {}

  std::uint64_t number() {
    std::uint64_t value = 0;
    const auto parsed = std::from_chars(rest_.data(), rest_.data() + rest_.size(), value, 16);
    rest_.remove_prefix(static_cast<std::size_t>(parsed.ptr - rest_.data()));
    if (!rest_.empty()) rest_.remove_prefix(1);
    return value;
  }
  template <typename Id>
  Id id() {
    return Id(static_cast<typename Id::integer_type>(number()));
  }
  QueueLog log() { return {static_cast<std::uint32_t>(number()), id<QueueId>(), id<GroupId>()}; }
  MessageId message() { return {id<EntryIndex>(), id<Slot>()}; }

 private:
  std::string_view rest_;
};

std::string log_text(const QueueLog& log) {
  return fmt::format("{:08x}-{:x}-{:x}", log.cluster, log.queue.value, log.group.value);
}

}  // namespace

QueueLog log_of(const catalog::Snapshot& catalog, const QueueLocation& location) {
  const std::uint64_t cluster = catalog.cluster_id();
  return {static_cast<std::uint32_t>(cluster ^ (cluster >> 32)), location.queue, location.group};
}

std::string to_text(const MessageReference& reference) {
  const auto& [log, message, due] = reference;
  return fmt::format("{}-{:x}-{:x}{}", log_text(log), message.entry.value, message.slot.value,
                     due ? fmt::format("@{:x}", due.value) : "");
}

std::optional<MessageReference> parse_message_reference(std::string_view text) {
  HexFields fields(text);
  const MessageReference reference{fields.log(), fields.message(), fields.id<Stamp>()};
  if (to_text(reference) != text) return std::nullopt;
  return reference;
}

std::string to_text(const SearchCursor& cursor) {
  const auto& [section, due, ordinal, message] = cursor.scan.from;
  return fmt::format("{}-{:x}-{:x}-{:x}-{:x}-{:x}-{:x}", log_text(cursor.log),
                     cursor.scan.newest.value, std::to_underlying(section), due.value,
                     ordinal.value, message.entry.value, message.slot.value);
}

std::optional<SearchCursor> parse_search_cursor(std::string_view text) {
  using Section = queue::ScanPosition::Section;
  HexFields fields(text);
  const SearchCursor cursor{fields.log(),
                            {fields.id<EntryIndex>(),
                             {static_cast<Section>(fields.number()), fields.id<Stamp>(),
                              fields.id<Ordinal>(), fields.message()}}};
  if (cursor.scan.from.section > Section::queued || to_text(cursor) != text) return std::nullopt;
  return cursor;
}

}  // namespace warren::http
