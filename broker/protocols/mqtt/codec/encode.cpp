#include "broker/protocols/mqtt/codec/encode.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/base/utf8.h"
#include "broker/protocols/mqtt/codec/layout.h"
#include "broker/protocols/mqtt/codec/properties.h"

namespace warren::mqtt {

namespace {

using OutputWriter = amqp::WireWriter<amqp::OutputBuffer>;
using ContentWriter = amqp::WireWriter<std::string>;

constexpr std::size_t reason_string_limit = 1024;

std::uint8_t first_header_byte(PacketType type, int flags) {
  return static_cast<std::uint8_t>(std::to_underlying(type) << layout::type_shift | flags);
}

std::uint64_t size_with_length(std::uint64_t bytes) {
  return variable_integer_size(bytes) + bytes;
}

void write_packet(amqp::OutputBuffer& out, PacketType type, std::string_view content) {
  OutputWriter writer(out);
  writer.u8(first_header_byte(type, layout::fixed_flags(type)));
  write_variable_integer(writer, content.size());
  writer.raw(content);
}

void write_property_list(ContentWriter& writer, Version version, std::string_view list) {
  if (version != Version::v5) return;
  write_variable_integer(writer, list.size());
  writer.raw(list);
}

// `head` is the part of the packet between the fixed header and the list.
void add_reason_string(std::string& list, std::string_view head, std::string_view text,
                       std::size_t max_packet_bytes) {
  if (text.empty()) return;
  std::string valid = as_utf8(std::string(text));
  valid.resize(std::min(valid.size(), reason_string_limit));
  while (!is_utf8(valid))  // a character was cut
    valid.pop_back();
  std::ranges::replace(valid, '\0', ' ');
  const std::size_t before = list.size();
  append_property(list, {.id = PropertyId::reason_string, .value = valid});
  if (1 + size_with_length(head.size() + size_with_length(list.size())) > max_packet_bytes)
    list.erase(before);
}

template <typename ConnectOrConnack>
std::string limit_properties(const ConnectOrConnack& packet) {
  std::string list;
  if (packet.receive_maximum != UINT16_MAX)
    append_property(list, {PropertyId::receive_maximum, packet.receive_maximum});
  if (packet.maximum_packet_size < largest_packet_bytes)
    append_property(list, {PropertyId::maximum_packet_size, packet.maximum_packet_size});
  if (packet.topic_alias_maximum != 0)
    append_property(list, {PropertyId::topic_alias_maximum, packet.topic_alias_maximum});
  return list;
}

std::string connect_properties(const Connect& connect) {
  using enum PropertyId;
  std::string list = limit_properties(connect);
  if (connect.session_expiry_s != 0)
    append_property(list, {session_expiry_interval, connect.session_expiry_s});
  if (connect.request_response_information)
    append_property(list, {request_response_information, 1});
  if (!connect.request_problem_information) append_property(list, {request_problem_information, 0});
  if (connect.authentication_method)
    append_property(list, {.id = authentication_method, .value = *connect.authentication_method});
  return list;
}

std::uint8_t connect_flags(const Connect& connect) {
  int flags = connect.clean_start ? layout::clean_start : 0;
  if (connect.will) flags |= layout::will | connect.will->message.qos << layout::will_qos_shift;
  if (connect.will && connect.will->message.retain) flags |= layout::will_retain;
  if (connect.user_name) flags |= layout::user_name;
  if (connect.password) flags |= layout::password;
  return static_cast<std::uint8_t>(flags);
}

std::uint8_t return_code_of(ReasonCode reason) {
  if (reason == ReasonCode::quota_exceeded || reason == ReasonCode::banned)
    reason = ReasonCode::not_authorized;
  if (std::ranges::count(layout::return_codes, reason) == 0)
    reason = ReasonCode::server_unavailable;
  return static_cast<std::uint8_t>(std::ranges::find(layout::return_codes, reason) -
                                   layout::return_codes.begin());
}

template <typename Out>
void write_message_properties(Out& out, const Publish& publish) {
  amqp::WireWriter<Out> writer(out);
  PropertyReader list(publish.properties);
  for (Property property; list.next(property);)
    if (is_forwarded(property.id)) writer.raw(property.encoded);
  if (publish.message_expiry_s) {
    writer.u8(std::to_underlying(PropertyId::message_expiry_interval));
    writer.u32(*publish.message_expiry_s);
  }
  if (publish.topic_alias != 0) {
    writer.u8(std::to_underlying(PropertyId::topic_alias));
    writer.u16(publish.topic_alias);
  }
  for (const std::uint32_t id : publish.subscription_ids) {
    writer.u8(std::to_underlying(PropertyId::subscription_identifier));
    write_variable_integer(writer, id);
  }
}

struct ByteCounter {
  void append(const char*, std::size_t count) { bytes += count; }
  std::size_t bytes = 0;
};

struct PublishSizes {
  std::size_t properties = 0;
  std::uint64_t variable_header = 0;
};

PublishSizes sizes_of(Version version, const Publish& publish) {
  const std::size_t topic_and_id = 2 + publish.topic.size() + (publish.qos > 0 ? 2 : 0);
  if (version != Version::v5) return {0, topic_and_id};
  ByteCounter properties;
  write_message_properties(properties, publish);
  return {properties.bytes, topic_and_id + size_with_length(properties.bytes)};
}

std::uint8_t option_bits(Version version, const SubscriptionOptions& options) {
  if (version != Version::v5) return options.qos;
  int bits = std::to_underlying(options.retain_handling) << layout::retain_handling_shift;
  if (options.no_local) bits |= layout::no_local;
  if (options.retain_as_published) bits |= layout::retain_as_published;
  return static_cast<std::uint8_t>(bits | options.qos);
}

}  // namespace

void encode(amqp::OutputBuffer& out, const Connect& connect) {
  std::string content;
  ContentWriter writer(content);
  write_string(writer, layout::protocol_name(connect.version));
  writer.u8(std::to_underlying(connect.version) | (connect.is_bridge ? layout::bridge : 0));
  writer.u8(connect_flags(connect));
  writer.u16(connect.keep_alive_s);
  write_property_list(writer, connect.version, connect_properties(connect));
  write_string(writer, connect.client_id);
  if (const std::optional<Will>& will = connect.will) {
    std::string list;
    write_message_properties(list, will->message);
    if (will->delay_s != 0) append_property(list, {PropertyId::will_delay_interval, will->delay_s});
    write_property_list(writer, connect.version, list);
    write_string(writer, will->message.topic);
    write_string(writer, will->message.payload);
  }
  if (connect.user_name) write_string(writer, *connect.user_name);
  if (connect.password) write_string(writer, *connect.password);
  write_packet(out, PacketType::connect, content);
}

void encode(amqp::OutputBuffer& out, Version version, const Connack& connack,
            std::size_t max_packet_bytes) {
  using enum PropertyId;
  std::string content;
  ContentWriter writer(content);
  writer.u8(connack.session_present && version != Version::v3_1 ? 1 : 0);
  writer.u8(version == Version::v5 ? std::to_underlying(connack.reason)
                                   : return_code_of(connack.reason));
  std::string list = limit_properties(connack);
  if (connack.session_expiry_s)
    append_property(list, {session_expiry_interval, *connack.session_expiry_s});
  if (connack.server_keep_alive_s)
    append_property(list, {server_keep_alive, *connack.server_keep_alive_s});
  if (!connack.assigned_client_id.empty())
    append_property(list, {.id = assigned_client_identifier, .value = connack.assigned_client_id});
  add_reason_string(list, content, connack.reason_string, max_packet_bytes);
  write_property_list(writer, version, list);
  write_packet(out, PacketType::connack, content);
}

void encode(amqp::OutputBuffer& out, Version version, const Disconnect& disconnect,
            std::size_t max_packet_bytes) {
  std::string content, list;
  ContentWriter writer(content);
  if (version == Version::v5) writer.u8(std::to_underlying(disconnect.reason));
  if (disconnect.session_expiry_s)
    append_property(list, {PropertyId::session_expiry_interval, *disconnect.session_expiry_s});
  add_reason_string(list, content, disconnect.reason_string, max_packet_bytes);
  write_property_list(writer, version, list);
  write_packet(out, PacketType::disconnect, content);
}

void encode(amqp::OutputBuffer& out, Version version, const Publish& publish) {
  encode_publish_head(out, version, publish, publish.payload.size());
  out.append(publish.payload);
}

std::uint64_t publish_size(Version version, const Publish& publish, std::uint64_t payload_bytes) {
  return 1 + size_with_length(sizes_of(version, publish).variable_header + payload_bytes);
}

void encode_publish_head(amqp::OutputBuffer& out, Version version, const Publish& publish,
                         std::uint64_t payload_bytes) {
  const PublishSizes sizes = sizes_of(version, publish);
  int flags = publish.qos << layout::qos_shift;
  if (publish.retain) flags |= layout::retain;
  if (publish.duplicate && publish.qos > 0) flags |= layout::duplicate;
  OutputWriter writer(out);
  writer.u8(first_header_byte(PacketType::publish, flags));
  write_variable_integer(writer, sizes.variable_header + payload_bytes);
  write_string(writer, publish.topic);
  if (publish.qos > 0) writer.u16(publish.packet_id);
  if (version != Version::v5) return;
  write_variable_integer(writer, sizes.properties);
  if (sizes.properties > 0) write_message_properties(out, publish);
}

// A reason is followed by an empty property list.
void encode(amqp::OutputBuffer& out, Version version, const Ack& ack) {
  const bool has_reason = version == Version::v5 && ack.reason != ReasonCode::success;
  OutputWriter writer(out);
  writer.u8(first_header_byte(ack.type, layout::fixed_flags(ack.type)));
  writer.u8(has_reason ? 4 : 2);
  writer.u16(ack.packet_id);
  if (!has_reason) return;
  writer.u8(std::to_underlying(ack.reason));
  write_variable_integer(writer, 0);
}

void encode(amqp::OutputBuffer& out, Version version, const Subscribe& subscribe) {
  std::string content, list;
  ContentWriter writer(content);
  writer.u16(subscribe.packet_id);
  if (subscribe.subscription_id != 0)
    append_property(list, {PropertyId::subscription_identifier, subscribe.subscription_id});
  write_property_list(writer, version, list);
  for (const Subscribe::Entry& entry : subscribe.entries) {
    write_string(writer, entry.filter);
    writer.u8(option_bits(version, entry.options));
  }
  write_packet(out, PacketType::subscribe, content);
}

void encode(amqp::OutputBuffer& out, Version version, const Unsubscribe& unsubscribe) {
  std::string content;
  ContentWriter writer(content);
  writer.u16(unsubscribe.packet_id);
  write_property_list(writer, version, {});
  for (const std::string_view filter : unsubscribe.filters)
    write_string(writer, filter);
  write_packet(out, PacketType::unsubscribe, content);
}

void encode(amqp::OutputBuffer& out, Version version, const SubscriptionAck& ack) {
  std::string content;
  ContentWriter writer(content);
  writer.u16(ack.packet_id);
  write_property_list(writer, version, {});
  for (const ReasonCode reason : ack.reasons) {
    if (version == Version::v5)
      writer.u8(std::to_underlying(reason));
    else if (ack.type == PacketType::suback)
      writer.u8(std::to_underlying(is_failure(reason) ? ReasonCode::unspecified_error : reason));
  }
  write_packet(out, ack.type, content);
}

void encode_pingresp(amqp::OutputBuffer& out) {
  write_packet(out, PacketType::pingresp, {});
}

}  // namespace warren::mqtt
