#include "broker/base/mqtt_slice.h"

#include <utility>

#include "broker/base/at_most_once.h"
#include "broker/base/codec.h"
#include "broker/base/native_format.h"

namespace warren {

namespace {
constexpr std::uint8_t slice_qos_mask = 3, slice_retain = 4, slice_text = 8, slice_expires = 16;
}  // namespace

void append_mqtt_slice(std::string& out, const MqttSlice& slice) {
  ByteWriter writer(std::move(out));
  writer.u8(std::to_underlying(NativeFormat::mqtt));
  writer.u8(static_cast<std::uint8_t>(slice.qos | (slice.retain ? slice_retain : 0) |
                                      (slice.is_text ? slice_text : 0) |
                                      (slice.expiry_s ? slice_expires : 0)));
  writer.u32_be(slice.routing_key_hash);
  writer.string(slice.topic);
  writer.string(slice.client_id);
  writer.string(slice.response_exchange);
  if (slice.expiry_s) {
    writer.varint(*slice.expiry_s);
    writer.varint(slice.published_at_ms);
  }
  writer.raw(slice.properties);
  out = writer.take();
}

std::optional<MqttSlice> read_mqtt_slice(std::string_view native) {
  if (format_of(native) != NativeFormat::mqtt) return std::nullopt;
  ByteReader reader(native.substr(1));
  const std::uint8_t flags = reader.u8();
  MqttSlice slice;
  slice.qos = flags & slice_qos_mask;
  slice.retain = (flags & slice_retain) != 0;
  slice.is_text = (flags & slice_text) != 0;
  slice.routing_key_hash = reader.u32_be();
  slice.topic = reader.string();
  slice.client_id = reader.string();
  slice.response_exchange = reader.string();
  if ((flags & slice_expires) != 0) {
    slice.expiry_s = static_cast<std::uint32_t>(reader.varint());
    slice.published_at_ms = reader.varint();
  }
  slice.properties = reader.rest();
  const bool has_unknown_flags = flags >= 2 * slice_expires;
  if (!reader.ok() || has_unknown_flags || slice.qos > 2 || slice.topic.size() > UINT16_MAX)
    return std::nullopt;
  return slice;
}

bool is_at_most_once(std::string_view queue_name, std::string_view native) {
  const auto slice = read_mqtt_slice(native);
  return slice && slice->qos == 0 && queue_name.starts_with("mqtt-subscription-");
}

}  // namespace warren
