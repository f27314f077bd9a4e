#include "broker/protocols/mqtt/codec/large_value.h"

#include <algorithm>
#include <cstddef>

#include "broker/amqp10_codec/sections.h"
#include "broker/protocols/mqtt/codec/encode.h"
#include "broker/protocols/mqtt/codec/properties.h"

namespace warren::mqtt {

namespace {

// More than the longest descriptor of an amqp-value, with a format code and a size.
constexpr std::size_t value_start_bytes = 64;
// AMQP 1.0 §1.6.19 to §1.6.21: binary, and string and symbol.
constexpr std::string_view binary_format_codes = "\xa0\xb0", text_format_codes = "\xa1\xb1\xa3\xb3";

}  // namespace

LargeValue::LargeValue(Version version, const Publish& encoded, std::string_view value_properties,
                       std::uint64_t body_bytes, std::uint32_t max_packet_bytes)
    : version_(version),
      publish_(encoded),
      topic_(encoded.topic),
      encoded_properties_(encoded.properties),
      value_properties_(value_properties),
      subscription_ids_(encoded.subscription_ids.begin(), encoded.subscription_ids.end()),
      max_packet_bytes_(max_packet_bytes),
      payload_left_(body_bytes) {}

void LargeValue::write(const Bytes& piece, amqp::OutputBuffer& out) {
  if (has_head_) return write_payload(piece, out);
  const std::size_t taken = std::min(piece.size(), value_start_bytes - start_.size());
  start_.append(piece.view().substr(0, taken));
  has_head_ = write_head(out);
  if (!has_head_) return;
  write_payload(Bytes::copy_of(start_), out);
  write_payload(piece.slice(taken, piece.size() - taken), out);
}

// Returns false if it needs more of the body. Otherwise, `start_` then begins with the payload.
bool LargeValue::write_head(amqp::OutputBuffer& out) {
  if (start_.size() < std::min<std::uint64_t>(value_start_bytes, payload_left_)) return false;
  const amqp10::Extent extent = amqp10::extent_of(start_);
  const bool is_text = text_format_codes.contains(static_cast<char>(extent.code));
  std::string properties;
  if (is_text) append_property(properties, {PropertyId::payload_format_indicator, 1});
  publish_.topic = topic_;
  publish_.subscription_ids = subscription_ids_;
  publish_.properties = properties.append(value_properties_);
  // A restored backup may hold any bytes, so the size is checked too.
  if (extent.status == amqp10::Extent::Status::known && extent.descriptors == 1 &&
      amqp10::descriptor_at(start_) == amqp10::Descriptor::amqp_value &&
      (is_text || binary_format_codes.contains(static_cast<char>(extent.code))) &&
      extent.prefix_bytes + extent.content_bytes <= payload_left_ &&
      publish_size(version_, publish_, extent.content_bytes) <= max_packet_bytes_) {
    payload_left_ = extent.content_bytes;
    start_.erase(0, extent.prefix_bytes);
  } else {
    publish_.properties = encoded_properties_;
  }
  encode_publish_head(out, version_, publish_, payload_left_);
  return true;
}

// A footer may follow the value.
void LargeValue::write_payload(const Bytes& piece, amqp::OutputBuffer& out) {
  const std::size_t count = std::min<std::uint64_t>(piece.size(), payload_left_);
  if (count > 0) out.append(piece.slice(0, count));
  payload_left_ -= count;
}

}  // namespace warren::mqtt
