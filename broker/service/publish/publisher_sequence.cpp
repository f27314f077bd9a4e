#include "broker/service/publish/publisher_sequence.h"

#include <cstdint>
#include <optional>
#include <string>

#include "broker/amqp_codec/table.h"

namespace warren::service {

namespace {

constexpr std::string_view publisher_header = "x-publisher-id";
constexpr std::string_view sequence_header = "x-publisher-sequence";
constexpr std::string_view kept_publisher_header = "x-published-by";
constexpr std::string_view kept_sequence_header = "x-published-sequence";

struct Fields {
  std::optional<amqp::TableWalk::RawField> publisher, sequence;
};

Fields find(std::string_view headers, std::string_view publisher, std::string_view sequence) {
  Fields found;
  amqp::TableWalk walk(headers);
  amqp::TableWalk::RawField field;
  while (walk.next(field)) {
    if (!found.publisher && field.name == publisher) found.publisher = field;
    if (!found.sequence && field.name == sequence) found.sequence = field;
  }
  return found;
}

// Returns an empty view if the field is not a string.
std::string_view text_of(const amqp::TableWalk::RawField& field) {
  constexpr std::size_t length = 4;  // of the length prefix
  return field.type == 'S' ? field.value.substr(length) : std::string_view();
}

}  // namespace

Result<queue::PublisherSequence> sequence_of(const amqp::PropertyScan& properties) {
  if (!properties.has_publisher) return queue::PublisherSequence();
  const auto [publisher, sequence] = find(*properties.headers, publisher_header, sequence_header);
  if (!publisher || !sequence) return queue::PublisherSequence();
  queue::PublisherSequence found{text_of(*publisher), 0};
  if (!found.is_valid())
    return fail(ReplyCode::precondition_failed,
                "invalid message: x-publisher-id must be a string of 1 to 255 bytes");
  const auto number = amqp::integer_of(*sequence);
  if (!number || *number < 0)
    return fail(ReplyCode::precondition_failed,
                "invalid message: x-publisher-sequence must be an integer of 0 or more");
  found.sequence = static_cast<std::uint64_t>(*number);
  return found;
}

void keep_sequence(const amqp::PropertyScan& properties, std::vector<amqp::HeaderEdit>& edits) {
  const queue::PublisherSequence given = sequence_of(properties).value();
  edits.push_back({publisher_header, std::nullopt});
  edits.push_back({sequence_header, std::nullopt});
  edits.push_back({kept_publisher_header, amqp::FieldValue(std::string(given.publisher))});
  edits.push_back(
      {kept_sequence_header, amqp::FieldValue(static_cast<std::int64_t>(given.sequence))});
}

queue::PublisherSequence kept_sequence_of(std::string_view properties) {
  const auto scan = amqp::scan_properties(properties);
  if (!scan || !scan->headers) return {};
  const auto [publisher, sequence] =
      find(*scan->headers, kept_publisher_header, kept_sequence_header);
  if (!publisher || !sequence) return {};
  return {text_of(*publisher), static_cast<std::uint64_t>(amqp::integer_of(*sequence).value_or(0))};
}

}  // namespace warren::service
