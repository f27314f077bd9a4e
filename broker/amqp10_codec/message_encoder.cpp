#include "broker/amqp10_codec/message_encoder.h"

#include <algorithm>
#include <array>
#include <utility>

#include "broker/amqp10_codec/annotations.h"
#include "broker/amqp10_codec/basic_view.h"
#include "broker/amqp10_codec/deaths.h"
#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/amqp_codec/federation_hops.h"
#include "broker/amqp_codec/property_overlay.h"
#include "broker/amqp_codec/table.h"
#include "broker/base/mqtt_slice.h"
#include "broker/base/utf8.h"

namespace warren::amqp10 {

namespace {

// Enough for the descriptors and the size of a section with a described value.
constexpr std::size_t section_start_bytes = 1024;
// The descriptor, format code and size of a data section.
constexpr std::size_t largest_data_prefix = 8;

// A section that is a map, and is omitted if it stays empty.
class MapSection {
 public:
  MapSection(Writer& writer, Descriptor kind) : writer_(writer), kind_(kind) {}

  Writer& entry() {
    if (!map_) map_ = writer_.descriptor(kind_).begin_map();
    return writer_;
  }
  void end() {
    if (map_) writer_.end(*map_);
  }

 private:
  Writer& writer_;
  Descriptor kind_;
  std::optional<Writer::Compound> map_;
};

bool is_set_by_broker(const StoredMessage& message, std::string_view key) {
  return (message.annotate_route && (key == "x-exchange" || key == "x-routing-key")) ||
         (message.has_sent_time && key == sent_time_key);
}

std::string_view annotation_key_of(const amqp::TableWalk::RawField& header) {
  if (header.type == 'A' && header.name == "CC") return "x-cc";
  if (header.type == 'A' && header.name == "x-death") return "x-opt-deaths";
  return header.name;
}

// write_mqtt_properties() converts these two headers.
bool is_mqtt_property(const StoredMessage& message, std::string_view key) {
  return format_of(message.native) == NativeFormat::mqtt &&
         (key == response_topic_header || key == correlation_data_header);
}

// Links change only the headers. Without a link, a publisher's annotations of these names stay.
bool is_set_by_federation(const BasicView& view, std::string_view key) {
  return (key == amqp::received_from_header || key == "x-original-exchange" ||
          key == "x-original-routing-key" || key == "x-original-cc") &&
         amqp::has_field(view.headers, amqp::received_from_header) &&
         amqp::has_field(view.headers, key);
}

// A message with an AMQP 1.0 slice takes only the broker's annotations from its headers.
void annotate_from_headers(MapSection& section, const StoredMessage& message,
                           const BasicView& view) {
  const bool only_managed = is_amqp10_native(message.native);
  std::uint32_t managed_seen = 0;
  amqp::TableWalk headers(view.headers);
  for (amqp::TableWalk::RawField header; headers.next(header);) {
    const std::string_view key = annotation_key_of(header);
    if (!key.starts_with("x-") || is_mqtt_property(message, key)) continue;
    const std::uint32_t managed = managed_annotation_bit(key);
    if (only_managed && managed == 0 && !is_set_by_federation(view, key)) continue;
    if ((managed_seen & managed) != 0) continue;
    if (is_set_by_broker(message, key) || (view.type && key == "x-basic-type") || !is_utf8(key))
      continue;
    managed_seen |= managed;
    Writer& writer = section.entry().symbol(key);
    if (key == "x-opt-deaths")
      write_deaths(writer, header);
    else
      write_field(writer, header.type, header.value);
  }
}

// An AMQP 1.0 slice has the time of arrival already.
void annotate_times(MapSection& section, const StoredMessage& message, const BasicView& view) {
  std::optional<std::int64_t> received, sent;
  bool needs_received = message.has_received_time && !is_amqp10_native(message.native);
  amqp::TableWalk headers(view.headers);
  for (amqp::TableWalk::RawField header; headers.next(header);) {
    if (header.name == received_time_header) received = amqp::integer_of(header);
    if (header.name == sent_time_key) sent = amqp::integer_of(header);
    if (header.name == received_time_annotation) needs_received = false;
  }
  if (needs_received && received)
    section.entry().symbol(received_time_annotation).timestamp(*received);
  if (message.has_sent_time && sent) section.entry().symbol(sent_time_key).i64(*sent);
}

void write_annotations(Writer& writer, const StoredMessage& message, const BasicView& view,
                       Value published) {
  MapSection section(writer, Descriptor::message_annotations);
  Items entries = published.items();
  for (Value key, value; entries.next(key, value);) {
    const std::string_view name = key.as_text().value_or("");
    if (managed_annotation_bit(name) == 0 && !is_set_by_broker(message, name) &&
        !is_set_by_federation(view, name))
      section.entry().value(key).value(value);
  }
  annotate_from_headers(section, message, view);
  if (message.has_received_time || message.has_sent_time) annotate_times(section, message, view);
  if (view.type && !is_amqp10_native(message.native))
    section.entry().symbol("x-basic-type").value(string_or_binary(*view.type));
  if (message.annotate_route) {
    section.entry().symbol("x-exchange").value(string_or_binary(message.exchange));
    section.entry().symbol("x-routing-key").value(string_or_binary(message.routing_key));
  }
  section.end();
}

// The result may point into `uuid`.
Value to_id(std::optional<std::string_view> id, std::array<char, 16>& uuid) {
  if (!id) return {};
  return parse_uuid_urn(*id, uuid) ? Value(0x98, {uuid.data(), uuid.size()})
                                   : string_or_binary(*id);
}

std::optional<std::string_view> if_utf8(std::optional<std::string_view> text) {
  return text && is_utf8(*text) ? text : std::nullopt;
}

void write_properties(Writer& writer, const BasicView& view, std::string& reply_address) {
  if (!view.message_id && !view.user_id && !view.reply_to && !view.correlation_id &&
      !view.content_type && !view.content_encoding && !view.timestamp && !view.app_id)
    return;
  std::array<char, 16> message_uuid{}, correlation_uuid{};
  Properties properties{.message_id = to_id(view.message_id, message_uuid),
                        .user_id = view.user_id,
                        .correlation_id = to_id(view.correlation_id, correlation_uuid),
                        .content_type = if_utf8(view.content_type),
                        .content_encoding = if_utf8(view.content_encoding),
                        .group_id = if_utf8(view.app_id)};
  if (view.timestamp) properties.creation_time = to_unix_ms(*view.timestamp);
  if (view.reply_to) {
    reply_address = "/queues/";
    append_percent_encoded(reply_address, *view.reply_to);
    properties.reply_to = reply_address;
  }
  encode(writer, properties);
}

void write_mqtt_properties(Writer& writer, const BasicView& view, const MqttSlice& slice,
                           std::string& reply_address) {
  Properties properties{.content_type = if_utf8(view.content_type)};
  std::optional<std::string_view> correlation = view.correlation_id;
  amqp::TableWalk headers(view.headers);
  for (amqp::TableWalk::RawField header; headers.next(header);) {
    if (header.type != 'S') continue;
    const std::string_view text = amqp::WireReader(header.value).long_string();
    if (header.name == correlation_data_header && !correlation) correlation = text;
    if (header.name != response_topic_header || slice.response_exchange.empty()) continue;
    reply_address = "/exchanges/";
    append_percent_encoded(reply_address, slice.response_exchange);
    reply_address += '/';
    append_percent_encoded(reply_address, text);
    properties.reply_to = reply_address;
  }
  std::array<char, 16> uuid{};
  properties.correlation_id = to_id(correlation, uuid);
  // Correlation Data is binary, even if it looks like text.
  if (const auto text = properties.correlation_id.as_text())
    properties.correlation_id = Value(text->size() <= UINT8_MAX ? 0xa0 : 0xb0, *text);
  if (correlation || properties.reply_to || properties.content_type) encode(writer, properties);
}

// Application properties may only have simple types.
void write_application_properties(Writer& writer, const BasicView& view) {
  MapSection section(writer, Descriptor::application_properties);
  amqp::TableWalk headers(view.headers);
  for (amqp::TableWalk::RawField header; headers.next(header);) {
    if (header.type == 'A' || header.type == 'F' || header.name.starts_with("x-")) continue;
    if (is_utf8(header.name))
      write_field(section.entry().string(header.name), header.type, header.value);
  }
  section.end();
}

}  // namespace

void MessageEncoder::begin(const StoredMessage& message) {
  release();
  body_left_ = message.body_bytes;

  const BasicView view = read_basic_view(message.properties);
  const NativeSlice native = split_native(message.native);
  Writer writer(framing_);
  encode(writer, Header{.durable = view.persistent,
                        .priority = view.priority,
                        .ttl = view.expiration ? to_ttl(*view.expiration) : std::nullopt,
                        .first_acquirer = message.first_acquirer,
                        .delivery_count = message.delivery_count});
  write_annotations(writer, message, view, native.message_annotations);
  if (is_amqp10_native(message.native)) {
    framing_.append(native.bare);
    if (!frame_as_published(native.framing)) frame_as(BodyType::data);
    return;
  }
  const std::optional<MqttSlice> mqtt = read_mqtt_slice(message.native);
  if (mqtt)
    write_mqtt_properties(writer, view, *mqtt, reply_address_);
  else
    write_properties(writer, view, reply_address_);
  write_application_properties(writer, view);
  if (view.type == encoded_body_type)
    claimed_ = BodyType::encoded;
  else if (mqtt && mqtt->is_text)
    claimed_ = BodyType::string;
  if (claimed_ == BodyType::data || message.body.size() == body_left_) set_body_start(message.body);
}

std::size_t MessageEncoder::wanted_body_start() const {
  return claimed_ == BodyType::data ? 0 : std::min<std::uint64_t>(section_start_bytes, body_left_);
}

// The type alone is not trusted: the body could then add sections, such as one with a user-id.
void MessageEncoder::set_body_start(std::string_view start) {
  const BodyType claimed = std::exchange(claimed_, BodyType::data);
  if (claimed == BodyType::encoded && is_encoded_body(start, body_left_))
    add_run(body_left_);
  else if (claimed == BodyType::string && start.size() == body_left_ && is_utf8(start))
    frame_as(BodyType::string);
  else
    frame_as(BodyType::data);
}

std::uint64_t MessageEncoder::largest_size() const {
  return remaining() + (claimed_ == BodyType::data ? 0 : largest_data_prefix);
}

void MessageEncoder::release() {
  constexpr std::size_t kept_runs = 16;
  clear_buffer(framing_);
  clear_buffer(reply_address_);
  runs_.clear();
  if (runs_.capacity() > kept_runs) runs_.shrink_to_fit();
  framing_written_ = next_run_ = 0;
  claimed_ = BodyType::data;
}

void MessageEncoder::add_run(std::size_t bytes) {
  if (bytes > 0) runs_.push_back({framing_.size(), bytes});
}

// Fails, without effect, if the slice does not match the body. A restored backup may hold any
// bytes.
bool MessageEncoder::frame_as_published(std::string_view framing) {
  if (framing.empty()) {
    add_run(body_left_);
    return true;
  }
  const std::size_t start = framing_.size();
  std::uint64_t framed_bytes = 0;
  while (descriptor_at(framing) == Descriptor::data) {
    const Extent extent = extent_of(framing);
    if (extent.status != Extent::Status::known) break;
    framing_.append(framing.substr(0, extent.prefix_bytes));
    framing.remove_prefix(extent.prefix_bytes);
    add_run(extent.content_bytes);
    framed_bytes += extent.content_bytes;
  }
  if (framed_bytes == body_left_ &&
      (framing.empty() || descriptor_at(framing) == Descriptor::footer)) {
    framing_.append(framing);
    return true;
  }
  framing_.erase(start);
  runs_.clear();
  return false;
}

void MessageEncoder::frame_as(BodyType type) {
  const bool is_data = type == BodyType::data;
  Writer(framing_).descriptor(is_data ? Descriptor::data : Descriptor::amqp_value);
  amqp::WireWriter<std::string> wire(framing_);
  if (body_left_ <= UINT8_MAX) {
    wire.u8(is_data ? 0xa0 : 0xa1);
    wire.u8(static_cast<std::uint8_t>(body_left_));
  } else {
    wire.u8(is_data ? 0xb0 : 0xb1);
    wire.u32(static_cast<std::uint32_t>(body_left_));
  }
  add_run(body_left_);
}

std::size_t MessageEncoder::writable(std::size_t body_bytes) const {
  if (claimed_ != BodyType::data) return 0;
  if (body_bytes >= body_left_) return remaining();
  std::size_t run = next_run_;
  for (std::size_t left = body_bytes; left >= runs_[run].bytes_left; ++run)
    left -= runs_[run].bytes_left;
  return runs_[run].position - framing_written_ + body_bytes;
}

std::size_t MessageEncoder::write(amqp::OutputBuffer& out, std::size_t count, const Bytes& body,
                                  std::size_t offset) {
  CHECK(count <= remaining(), "{} of {} bytes", count, remaining());
  const std::size_t first = offset;
  while (count > 0) {
    const std::size_t end = next_run_ < runs_.size() ? runs_[next_run_].position : framing_.size();
    const std::size_t framing_bytes = std::min(count, end - framing_written_);
    out.append(framing_.data() + framing_written_, framing_bytes);
    framing_written_ += framing_bytes;
    count -= framing_bytes;
    if (count == 0) break;

    BodyRun& run = runs_[next_run_];
    const std::size_t size = std::min(count, run.bytes_left);
    CHECK(offset + size <= body.size(), "{}+{} of {} bytes", offset, size, body.size());
    if (size < amqp::OutputBuffer::copy_limit || body.owner() == nullptr)
      out.append(body.data() + offset, size);
    else
      out.append(body.slice(offset, size));
    offset += size;
    count -= size;
    run.bytes_left -= size;
    if (run.bytes_left == 0) ++next_run_;
  }
  body_left_ -= offset - first;
  if (remaining() == 0) release();
  return offset - first;
}

std::string encode_message(StoredMessage message) {
  message.body_bytes = message.body.size();
  MessageEncoder encoder;
  encoder.begin(message);
  amqp::OutputBuffer out;
  encoder.write(out, encoder.remaining(), Bytes(nullptr, message.body));
  return out.to_string();
}

}  // namespace warren::amqp10
