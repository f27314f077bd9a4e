#include "broker/protocols/stomp/codec/message_headers.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <bit>
#include <iterator>

#include "broker/amqp10_codec/basic_view.h"
#include "broker/amqp_codec/table.h"
#include "broker/protocols/stomp/codec/destination.h"

namespace warren::stomp {

namespace {

using PropertyWriter = amqp::WireWriter<std::string>;

enum class PropertyType : std::uint8_t { text, table, delivery_mode, byte, timestamp };
struct PropertyHeader {
  std::string_view name;
  PropertyType type = PropertyType::text;
};
// In the order of AMQP 0-9-1.
constexpr PropertyHeader property_headers[] = {{"content-type"},
                                               {"content-encoding"},
                                               {"", PropertyType::table},
                                               {"persistent", PropertyType::delivery_mode},
                                               {"priority", PropertyType::byte},
                                               {"correlation-id"},
                                               {"reply-to"},
                                               {"expiration"},
                                               {"amqp-message-id"},
                                               {"timestamp", PropertyType::timestamp},
                                               {"type"},
                                               {"user-id"},
                                               {"app-id"}};

constexpr std::string_view id_separator = "@@";

bool is_user_header(std::string_view name) {
  return name != "destination" && name != "content-length" && name != "receipt" &&
         name != "transaction" &&
         std::ranges::find(property_headers, name, &PropertyHeader::name) ==
             std::end(property_headers);
}

// Consumers trust these, so a message's own header of that name is not delivered.
bool is_reserved_header(std::string_view name) {
  return name == "subscription" || name == "destination" || name == "message-id" || name == "ack" ||
         name == "redelivered" || name == "content-length" || name == "user-id";
}

// Most values stay strings, but the broker needs its own headers in their proper types.
void write_field_value(const Header& header, PropertyWriter& writer) {
  const auto& [name, value] = header;
  if (name == "x-delay" || name == "x-delay-level" || name == "x-publisher-sequence" ||
      name == "x-prepare-timeout")
    if (const auto number = parse_number<std::int64_t>(value))
      return amqp::write_value(writer.out(), *number);
  if (name == "x-recent-history-no-store")
    return amqp::write_value(writer.out(), parse_flag(value).value_or(false));
  writer.u8('S');
  writer.long_string(value);
}

// This function and the next return whether they have written a property.
Checked<bool> write_user_headers(const Head& send, PropertyWriter& writer) {
  std::string& out = writer.out();
  const std::size_t start = out.size();
  writer.u32(0);
  for (const Header& header : send.headers) {
    if (!is_user_header(header.name)) continue;
    if (header.name.size() > amqp::short_string_limit)
      return reject("Invalid header", "A header's name is longer than 255 bytes.\n");
    writer.short_string(header.name);
    write_field_value(header, writer);
  }
  amqp::store_big_endian<4>(&out[start], out.size() - start - 4);
  return true;
}

Checked<bool> write_property(const PropertyHeader& property, std::string_view value,
                             PropertyWriter& writer) {
  if (property.type == PropertyType::delivery_mode) {
    if (parse_flag(value) != true) return false;
    writer.u8(2);
  } else if (property.type == PropertyType::byte) {
    const auto number = parse_number<std::uint8_t>(value);
    if (!number) return invalid_header(property.name, "a number from 0 to 255");
    writer.u8(*number);
  } else if (property.type == PropertyType::timestamp) {
    const auto number = parse_number<std::uint64_t>(value);
    if (!number) return invalid_header(property.name, "a number of seconds");
    writer.u64(*number);
  } else {
    if (value.size() > amqp::short_string_limit)
      return invalid_header(property.name, "at most 255 bytes long");
    writer.short_string(value);
  }
  return true;
}

void add_field(HeadWriter& frame, const amqp::TableWalk::RawField& field) {
  amqp::WireReader reader(field.value);
  std::array<char, 32> digits;
  const auto text_of = [&digits](auto number) {
    return std::string_view(digits.data(), fmt::format_to(digits.data(), "{}", number));
  };
  if (field.type == 'S')
    frame.add(field.name, reader.long_string());
  else if (field.type == 't')
    frame.add(field.name, reader.u8() != 0 ? "true" : "false");
  else if (field.type == 'T')
    frame.add_number(field.name, reader.u64());
  else if (field.type == 'f')
    frame.add(field.name, text_of(std::bit_cast<float>(reader.u32())));
  else if (field.type == 'd')
    frame.add(field.name, text_of(std::bit_cast<double>(reader.u64())));
  else if (const std::optional<std::int64_t> number = amqp::integer_of(field))
    frame.add(field.name, text_of(*number));
}

}  // namespace

Checked<void> write_properties(const Head& send, std::string_view reply_queue, std::string& out) {
  out.clear();
  PropertyWriter writer(out);
  writer.u16(0);
  std::uint16_t flags = 0;
  for (std::size_t i = 0; i < std::size(property_headers); ++i) {
    const PropertyHeader& property = property_headers[i];
    const bool is_table = property.type == PropertyType::table;
    std::optional<std::string_view> value = send.find(property.name);
    if (!value && !is_table) continue;
    if (!reply_queue.empty() && property.name == "reply-to") value = reply_queue;
    const Checked<bool> written =
        is_table ? write_user_headers(send, writer) : write_property(property, *value, writer);
    if (!written) return std::unexpected(written.error());
    if (*written) flags |= 0x8000 >> i;
  }
  amqp::store_big_endian<2>(out.data(), flags);
  return {};
}

void add_property_headers(HeadWriter& frame, std::string_view properties, std::string& scratch) {
  const amqp10::BasicView view = amqp10::read_basic_view(properties);
  if (view.content_type) frame.add("content-type", *view.content_type);
  if (view.content_encoding) frame.add("content-encoding", *view.content_encoding);
  if (view.persistent) frame.add("persistent", "true");
  if (view.priority) frame.add_number("priority", *view.priority);
  if (view.correlation_id) frame.add("correlation-id", *view.correlation_id);
  if (view.reply_to) {
    scratch.clear();
    append_reply_destination(scratch, *view.reply_to);
    frame.add("reply-to", scratch);
  }
  if (view.expiration) frame.add("expiration", *view.expiration);
  if (view.message_id) frame.add("amqp-message-id", *view.message_id);
  if (view.timestamp) frame.add_number("timestamp", *view.timestamp);
  if (view.type) frame.add("type", *view.type);
  if (view.user_id) frame.add("user-id", *view.user_id);
  if (view.app_id) frame.add("app-id", *view.app_id);
  amqp::TableWalk walk(view.headers);
  // Some clients remove the spaces around a name.
  for (amqp::TableWalk::RawField field; walk.next(field);)
    if (!field.name.empty() && !is_reserved_header(trimmed(field.name))) add_field(frame, field);
}

void append_delivery_id(std::string& out, const DeliveryId& id) {
  const fmt::format_int digits(id.delivery_tag);
  out.append(id.consumer_tag).append(id_separator).append(id.session).append(id_separator);
  out.append(digits.data(), digits.size());
}

// Splits from the right, because the consumer tag may contain the separator.
std::optional<DeliveryId> parse_delivery_id(std::string_view text) {
  const std::size_t second = text.rfind(id_separator);
  const std::string_view front = text.substr(0, second);
  const std::size_t first = front.rfind(id_separator);
  if (first == std::string_view::npos) return std::nullopt;
  const auto number = parse_number<std::uint64_t>(text.substr(second + id_separator.size()));
  if (!number) return std::nullopt;
  return DeliveryId{front.substr(0, first), front.substr(first + id_separator.size()), *number};
}

}  // namespace warren::stomp
