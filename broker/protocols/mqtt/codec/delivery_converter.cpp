#include "broker/protocols/mqtt/codec/delivery_converter.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <iterator>

#include "broker/amqp10_codec/basic_view.h"
#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/amqp_codec/table.h"
#include "broker/base/mqtt_slice.h"
#include "broker/base/utf8.h"
#include "broker/protocols/mqtt/codec/properties.h"
#include "broker/routing/stable_hash.h"

namespace warren::mqtt {

namespace {

using RawField = amqp::TableWalk::RawField;

// RabbitMQ's Content Type for a payload that consists of encoded AMQP 1.0 sections.
constexpr std::string_view encoded_sections_type = "message/vnd.rabbitmq.amqp";

// The clock of this node may be behind that of the publisher's node.
std::uint32_t remaining_expiry_s(const MqttSlice& slice, const DeliveryContext& context) {
  const Stamp now = context.standstills->to_group(Stamp(context.now_ms));
  const Stamp published = context.standstills->to_group(Stamp(slice.published_at_ms));
  const std::uint64_t waited_s = (now.value - std::min(now, published).value) / 1000;
  const std::uint64_t expiry_s = slice.expiry_s.value_or(0);
  return static_cast<std::uint32_t>(expiry_s - std::min(expiry_s, waited_s));
}

std::string_view topic_for_key(const MqttSlice& slice, std::string_view routing_key) {
  const auto hash = static_cast<std::uint32_t>(routing::stable_hash(routing_key));
  return hash == slice.routing_key_hash ? slice.topic : std::string_view();
}

ConvertedDelivery as_published(const MqttSlice& slice, const StoredMessage& message,
                               const DeliveryContext& context) {
  Publish publish{.topic = topic_for_key(slice, message.routing_key),
                  .qos = slice.qos,
                  .retain = slice.retain,
                  .properties = slice.properties,
                  .payload = message.body};
  // Dead-lettering removes the expiration.
  if (slice.expiry_s && amqp10::read_basic_view(message.properties).expiration)
    publish.message_expiry_s = remaining_expiry_s(slice, context);
  return {publish, slice.client_id};
}

// Rounds up, because 0 would mean that the message has expired.
std::optional<std::uint32_t> expiry_interval_of(std::string_view expiration) {
  if (expiration.starts_with('+')) expiration.remove_prefix(1);
  std::uint64_t ms = 0;
  const char* end = expiration.data() + expiration.size();
  if (std::from_chars(expiration.data(), end, ms).ec != std::errc{}) return std::nullopt;
  return static_cast<std::uint32_t>((std::min(ms, std::uint64_t{UINT32_MAX} * 1000) + 999) / 1000);
}

// Returns nothing for a table, an array, a decimal or binary data. The result may be in `buffer`.
std::optional<std::string_view> scalar_text(const RawField& field, std::string& buffer) {
  amqp::WireReader reader(field.value);
  const auto printed = [&buffer](auto number) {
    buffer.clear();
    fmt::format_to(std::back_inserter(buffer), "{}", number);
    return std::string_view(buffer);
  };
  if (field.type == 'S') return reader.long_string();
  if (field.type == 'V') return "";
  if (field.type == 't') return reader.u8() != 0 ? "true" : "false";
  if (field.type == 'T') return printed(reader.u64());
  if (field.type == 'f') return printed(std::bit_cast<float>(reader.u32()));
  if (field.type == 'd') return printed(std::bit_cast<double>(reader.u64()));
  if (const std::optional<std::int64_t> number = amqp::integer_of(field)) return printed(*number);
  return std::nullopt;
}

// Returns the routing key in "/exchanges/EXCHANGE/KEY" if the exchange is the given one.
std::optional<std::string> key_in_address(std::string_view address, std::string_view exchange) {
  constexpr std::string_view prefix = "/exchanges/";
  if (!address.starts_with(prefix)) return std::nullopt;
  address.remove_prefix(prefix.size());
  const std::size_t slash = address.find('/');
  if (slash == address.npos || amqp10::percent_decode(address.substr(0, slash)) != exchange)
    return std::nullopt;
  return amqp10::percent_decode(address.substr(slash + 1));
}

}  // namespace

ConvertedDelivery DeliveryConverter::convert(const StoredMessage& message,
                                             const DeliveryContext& context) {
  if (const std::optional<MqttSlice> slice = read_mqtt_slice(message.native))
    return as_published(*slice, message, context);

  for (std::string* buffer : {&properties_, &value_properties_, &payload_, &scratch_})
    amqp10::clear_buffer(*buffer);
  amqp10::BasicView view = amqp10::read_basic_view(message.properties);
  const bool is_amqp10 = amqp10::is_amqp10_native(message.native);
  const bool is_encoded = is_amqp10 && view.type == amqp10::encoded_body_type;
  const auto value = is_encoded ? convert_body(message.body) : std::nullopt;
  ConvertedDelivery converted{.publish = {.qos = static_cast<Qos>(view.persistent ? 1 : 0),
                                          .payload = value.value_or(message.body)},
                              .is_payload_converted = value.has_value()};
  if (is_encoded && message.body.empty()) converted.value_properties = "";
  if (context.version != Version::v5) return converted;

  const std::optional<std::string> response_key =
      is_amqp10 && view.reply_to ? key_in_address(*view.reply_to, context.exchange) : std::nullopt;
  if (converted.value_properties) {
    add_properties(view, response_key);
    value_properties_.swap(properties_);
    converted.value_properties = value_properties_;
  }
  if (is_encoded && !value) view.content_type = encoded_sections_type;
  add_properties(view, response_key);
  converted.publish.properties = properties_;
  if (view.expiration) converted.publish.message_expiry_s = expiry_interval_of(*view.expiration);
  return converted;
}

// Returns the payload for an amqp-value that is binary or a scalar, and marks it if it is text.
std::optional<std::string_view> DeliveryConverter::convert_body(std::string_view sections) {
  const amqp10::Value section = amqp10::Value::of(sections);
  if (section.descriptor() != amqp10::Descriptor::amqp_value) return std::nullopt;
  const amqp10::Value value = section.described();
  if (value.as_binary()) return value.content();
  std::optional<std::string_view> text = value.as_text();
  if (value.type() <= amqp10::Type::timestamp) {  // null, a boolean or a number
    amqp10::append_field(scratch_, "", value);
    if (RawField field; amqp::TableWalk(scratch_).next(field)) text = scalar_text(field, payload_);
  }
  if (text && is_utf8(*text))
    append_property(properties_, {PropertyId::payload_format_indicator, 1});
  return text;
}

void DeliveryConverter::add_properties(const amqp10::BasicView& view,
                                       std::optional<std::string_view> response_key) {
  using enum PropertyId;
  std::optional<std::string_view> correlation = view.correlation_id;
  amqp::TableWalk headers(view.headers);
  for (RawField header; headers.next(header);) {
    const bool has_bytes = header.type == 'S' || header.type == 'x';
    if (has_bytes && !response_key && header.name == response_topic_header)
      response_key = amqp::WireReader(header.value).long_string();
    else if (has_bytes && !correlation && header.name == correlation_data_header)
      correlation = amqp::WireReader(header.value).long_string();
    else if (const auto text = scalar_text(header, scratch_);
             text && is_mqtt_string(header.name) && is_mqtt_string(*text))
      append_property(properties_, {.id = user_property, .name = header.name, .value = *text});
  }
  if (view.content_type && is_mqtt_string(*view.content_type))
    append_property(properties_, {.id = content_type, .value = *view.content_type});
  if (correlation && correlation->size() <= UINT16_MAX)
    append_property(properties_, {.id = correlation_data, .value = *correlation});
  if (!response_key || !is_mqtt_string(*response_key) || !is_publishable(*response_key)) return;
  scratch_ = *response_key;
  std::ranges::replace(scratch_, '.', '/');
  append_property(properties_, {.id = response_topic, .value = scratch_});
}

}  // namespace warren::mqtt
