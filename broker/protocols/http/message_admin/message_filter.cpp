#include "broker/protocols/http/message_admin/message_filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstddef>

#include "broker/amqp10_codec/basic_view.h"
#include "broker/amqp_codec/table.h"
#include "broker/json/amqp_table.h"
#include "broker/protocols/http/message_admin/body_search.h"
#include "broker/protocols/http/messaging/message_json.h"

namespace warren::http {

namespace {

constexpr std::size_t decompressed_bytes_per_call = 4u << 20;

// Anything but a string is compared in the form in which the API shows it.
bool shows_as(const boost::json::value& value, std::string_view wanted) {
  if (const auto* text = value.if_string()) return *text == wanted;
  if (const auto* items = value.if_array())
    return std::ranges::any_of(*items, [&](const auto& item) { return shows_as(item, wanted); });
  if (const auto* number = value.if_double()) return fmt::format("{}", *number) == wanted;
  return boost::json::serialize(value) == wanted;
}

bool field_equals(const amqp::TableWalk::RawField& field, std::string_view wanted) {
  constexpr std::size_t length_bytes = 4;
  if (field.type == 'S' || field.type == 'x') return field.value.substr(length_bytes) == wanted;
  if (const auto number = amqp::integer_of(field)) return std::to_string(*number) == wanted;
  const auto table = amqp::decode_table_fields(field.whole);
  if (!table) return false;
  const boost::json::object shown = json_util::from_table(*table);
  return !shown.empty() && shows_as(shown.begin()->value(), wanted);
}

// The BCC header is never shown, so it cannot be searched either.
bool meets_header_condition(const MessageFilter& filter, const queue::Content& content) {
  if (filter.header.empty()) return true;
  if (content.has_bcc && filter.header == "BCC") return false;
  amqp::TableWalk walk(amqp10::read_basic_view(content.properties).headers);
  for (amqp::TableWalk::RawField field; walk.next(field);)
    if (field.name == filter.header && (!filter.value || field_equals(field, *filter.value)))
      return true;
  return false;
}

FilterVerdict verdict_on(const MessageFilter& filter, const queue::ScannedMessage& message,
                         std::size_t& decompressed_bytes) {
  const queue::Content& content = message.delivery.content;
  if ((filter.state && message.state != *filter.state) || !meets_header_condition(filter, content))
    return FilterVerdict::no;
  if (!filter.key.empty() && content.routing_key != filter.key &&
      !message_has_key(content, filter.key))
    return FilterVerdict::no;
  if (filter.text.empty()) return FilterVerdict::yes;
  if (!message.delivery.parts.empty()) return FilterVerdict::needs_parts;
  BodySearch search(filter.text, content_encoding_of(content));
  search.add(content.body, true);
  decompressed_bytes += search.decompressed_bytes();
  if (search.is_found()) return FilterVerdict::yes;
  return search.is_complete() ? FilterVerdict::no : FilterVerdict::incomplete;
}

}  // namespace

std::vector<FilterVerdict> MessageFilter::judge(
    std::span<const queue::ScannedMessage> messages) const {
  std::vector<FilterVerdict> verdicts;
  std::size_t decompressed_bytes = 0;
  for (const queue::ScannedMessage& message : messages) {
    verdicts.push_back(verdict_on(*this, message, decompressed_bytes));
    if (decompressed_bytes >= decompressed_bytes_per_call) break;
  }
  return verdicts;
}

std::string_view content_encoding_of(const queue::Content& content) {
  return amqp10::read_basic_view(content.properties).content_encoding.value_or("");
}

}  // namespace warren::http
