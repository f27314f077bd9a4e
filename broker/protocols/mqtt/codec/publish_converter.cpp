#include "broker/protocols/mqtt/codec/publish_converter.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "broker/amqp10_codec/writer.h"
#include "broker/base/mqtt_slice.h"
#include "broker/protocols/mqtt/codec/properties.h"
#include "broker/routing/stable_hash.h"

namespace warren::mqtt {

namespace {

// The longest `expiration` that a publisher may set: ten years.
constexpr std::uint64_t longest_expiration_s = 315'360'000;

bool is_short_ascii(std::string_view text) {
  return text.size() <= amqp::short_string_limit &&
         std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
}

}  // namespace

// The properties that do not become headers.
struct PublishConverter::Fields {
  std::optional<std::string_view> content_type;
  std::optional<std::string_view> correlation_id;
  bool is_text = false;
};

Decoded<amqp::PublishedMessage> PublishConverter::convert(const Publish& publish,
                                                          const PublishContext& context) {
  clear();
  const Fields fields = read_fields(publish.properties);
  write_view(publish, fields);
  append_mqtt_slice(
      native_,
      {.qos = publish.qos,
       .retain = publish.retain,
       .is_text = fields.is_text,
       .routing_key_hash = static_cast<std::uint32_t>(routing::stable_hash(context.routing_key)),
       .topic = publish.topic,
       .client_id = context.client_id,
       .response_exchange = response_key_.empty() ? std::string_view() : context.exchange,
       .expiry_s = publish.message_expiry_s,
       .published_at_ms = context.now_ms,
       .properties = forwarded_});
  if (std::max(view_.size(), native_.size()) > metadata_bytes_limit)
    return packet_error(ReasonCode::packet_too_large,
                        "the message's topic and properties exceed 127 KiB");
  const Result<amqp::PropertyScan> scan = amqp::scan_properties(view_);
  CHECK(scan.has_value(), "converted properties do not decode");
  return amqp::PublishedMessage{.exchange = context.exchange,
                                .routing_key = context.routing_key,
                                .raw_properties = view_,
                                .properties = *scan,
                                .body = Bytes(nullptr, publish.payload),
                                .native = native_};
}

void PublishConverter::clear() {
  constexpr std::size_t kept_headers = 64;
  for (std::string* buffer : {&view_, &native_, &forwarded_, &response_key_})
    amqp10::clear_buffer(*buffer);
  headers_.clear();
  if (headers_.capacity() > kept_headers) headers_.shrink_to_fit();
}

PublishConverter::Fields PublishConverter::read_fields(std::string_view properties) {
  Fields fields;
  PropertyReader list(properties);
  for (Property property; list.next(property);) {
    const std::string_view name = property.name, value = property.value;
    if (is_forwarded(property.id)) forwarded_ += property.encoded;
    switch (property.id) {
      case PropertyId::payload_format_indicator:
        fields.is_text = property.number == 1;
        break;
      case PropertyId::content_type:
        if (is_short_ascii(value)) fields.content_type = value;
        break;
      case PropertyId::response_topic:
        response_key_ = value;
        break;
      case PropertyId::correlation_data:
        if (value.size() <= amqp::short_string_limit && is_mqtt_string(value))
          fields.correlation_id = value;
        else
          headers_.push_back({correlation_data_header, value});
        break;
      case PropertyId::user_property:
        // As headers these two would be routing keys, which User Properties are not.
        if (name.size() <= amqp::short_string_limit && name != "CC" && name != "BCC")
          headers_.push_back({name, value, headers_.size() + 1});
        break;
      default:
        break;
    }
  }
  std::ranges::replace(response_key_, '/', '.');
  if (!response_key_.empty()) headers_.push_back({response_topic_header, response_key_});
  return fields;
}

void PublishConverter::write_view(const Publish& publish, const Fields& fields) {
  constexpr int content_type = 0x8000, headers = 0x2000, delivery_mode = 0x1000,
                correlation_id = 0x0400, expiration = 0x0100;
  amqp::WireWriter<std::string> writer(view_);
  writer.u16(static_cast<std::uint16_t>(
      (fields.content_type ? content_type : 0) | (headers_.empty() ? 0 : headers) | delivery_mode |
      (fields.correlation_id ? correlation_id : 0) | (publish.message_expiry_s ? expiration : 0)));
  if (fields.content_type) writer.short_string(*fields.content_type);
  if (!headers_.empty()) write_headers();
  writer.u8(publish.qos > 0 ? 2 : 1);
  if (fields.correlation_id) writer.short_string(*fields.correlation_id);
  if (!publish.message_expiry_s) return;
  const auto seconds = std::min<std::uint64_t>(*publish.message_expiry_s, longest_expiration_s);
  writer.short_string(fmt::format_int(seconds * 1000).c_str());
}

// A table may have each name only once.
void PublishConverter::write_headers() {
  std::ranges::sort(headers_, [](const Header& a, const Header& b) {
    return std::tie(a.name, a.rank) < std::tie(b.name, b.rank);
  });
  amqp::WireWriter<std::string> writer(view_);
  const std::size_t start = view_.size();
  writer.u32(0);
  for (std::size_t i = 0; i < headers_.size(); ++i) {
    if (i > 0 && headers_[i].name == headers_[i - 1].name) continue;
    writer.short_string(headers_[i].name);
    writer.u8('S');
    writer.long_string(headers_[i].value);
  }
  amqp::store_big_endian<4>(&view_[start], view_.size() - start - 4);
}

}  // namespace warren::mqtt
