#include "broker/service/stats/trace.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/base/utf8.h"
#include "broker/service/message.h"
#include "broker/service/publish/content_block.h"
#include "broker/service/publish/destinations.h"
#include "broker/service/publish/message_headers.h"
#include "broker/service/storage_limit/storage_accounts.h"

namespace warren::service {

namespace {

constexpr std::string_view trace_exchange = "amq.rabbitmq.trace";
constexpr std::size_t routing_key_limit = 255;

amqp::FieldValue value_of(std::string text) {
  return text;
}
amqp::FieldValue value_of(amqp::FieldTable table) {
  table.erase("BCC");
  return table;
}
amqp::FieldValue value_of(std::uint8_t number) {
  return std::int32_t{number};
}
// Uses the same type as RabbitMQ if the value fits.
amqp::FieldValue value_of(amqp::Timestamp time) {
  if (time.seconds <= std::numeric_limits<std::int32_t>::max())
    return static_cast<std::int32_t>(time.seconds);
  return static_cast<std::int64_t>(time.seconds);
}

// In RabbitMQ's order: the last first.
amqp::FieldTable table_of(amqp::BasicProperties properties) {
  amqp::FieldTable table;
  const auto add = [&table](const char* name, auto& value) {
    if (value) table.add(name, value_of(*std::move(value)));
  };
  add("cluster_id", properties.cluster_id);
  add("app_id", properties.app_id);
  add("user_id", properties.user_id);
  add("type", properties.type);
  add("timestamp", properties.timestamp);
  add("message_id", properties.message_id);
  add("expiration", properties.expiration);
  add("reply_to", properties.reply_to);
  add("correlation_id", properties.correlation_id);
  add("priority", properties.priority);
  add("delivery_mode", properties.delivery_mode);
  add("headers", properties.headers);
  add("content_encoding", properties.content_encoding);
  add("content_type", properties.content_type);
  return table;
}

amqp::FieldArray routing_keys_of(std::string_view first, std::string_view properties) {
  amqp::FieldArray keys{{amqp::FieldValue(first)}};
  const auto scan = amqp::scan_properties(properties).value_or(amqp::PropertyScan());
  for (std::string& key : extra_routing_keys(scan).value_or(std::vector<std::string>()))
    keys.values.emplace_back(std::move(key));
  return keys;
}

// Omits the potentially long fields if a header frame cannot hold everything.
std::string encode_within_frame(amqp::FieldTable headers) {
  amqp::BasicProperties properties;
  properties.headers = std::move(headers);
  std::string raw = amqp::encode_properties(properties);
  for (const char* name : {"routed_queues", "properties", "routing_keys"}) {
    if (amqp::fits_header_frame(raw)) break;
    properties.headers->erase(name);
    raw = amqp::encode_properties(properties);
  }
  return raw;
}

}  // namespace

void Trace::published(const Message& message, std::span<const QueueId> queues) const {
  amqp::FieldTable headers = describe(
      {message.exchange, message.routing_key, message.raw_properties}, message.raw_properties);
  add_client(headers);
  amqp::FieldArray names;
  for (QueueId id : queues) {
    const catalog::QueueInfo* queue = client_.context().catalog().queue(id);
    if (queue != nullptr && !queue->hidden()) names.values.emplace_back(queue->name);
  }
  headers.add("routed_queues", std::move(names));
  copy("publish." + std::string(message.exchange), std::move(headers), message.body);
}

void Trace::delivered(const queue::Delivery& delivery, std::string_view shown) const {
  const queue::Content& content = delivery.content;
  const catalog::QueueInfo* queue = client_.context().catalog().queue(delivery.queue);
  if (content.exchange == trace_exchange || queue == nullptr) return;
  amqp::FieldTable headers =
      describe({content.exchange, content.routing_key, content.properties}, shown);
  headers.add("redelivered", std::int32_t{delivery.redelivered});
  add_client(headers);
  copy("deliver." + queue->name, std::move(headers),
       delivery.parts.empty() ? Bytes(content.owner, content.body) : Bytes());
}

amqp::FieldTable Trace::describe(const Source& message, std::string_view shown) const {
  const catalog::NodeInfo* node =
      client_.context().catalog().node(client_.context().definitions().self());
  amqp::FieldTable headers;
  headers.add("exchange_name", message.exchange);
  headers.add("routing_keys", routing_keys_of(message.routing_key, message.properties));
  headers.add("properties",
              table_of(amqp::decode_properties(shown).value_or(amqp::BasicProperties())));
  headers.add("node", node == nullptr ? std::string() : node->name);
  return headers;
}

void Trace::add_client(amqp::FieldTable& headers) const {
  headers.add("vhost", client_.login().vhost());
  headers.add("connection", client_.name());
  headers.add("channel", std::int32_t{sequencer_.number().value});
  headers.add("user", client_.login().user().name);
}

// Sent like a dead letter, because the exchange accepts no publishes from clients.
void Trace::copy(std::string routing_key, amqp::FieldTable headers, const Bytes& body) const {
  ReactorContext& context = client_.context();
  if (!client_.work_budget().may_route() || !context.alarm().empty()) return;
  if (context.catalog().has_limits() &&
      context.storage_accounts()->is_full(client_.login().vhost()))
    return;
  routing_key.resize(utf8_prefix(routing_key, routing_key_limit).size());
  const std::string properties = encode_within_frame(std::move(headers));
  Message message;
  message.exchange = trace_exchange;
  message.routing_key = routing_key;
  message.raw_properties = properties;
  message.properties = amqp::scan_properties(properties).value();
  message.body = body;

  const catalog::Snapshot& catalog = context.catalog();
  const MessageHeaders view(message.properties);
  std::vector<QueueId> queues;
  (void)catalog.route(client_.login().vhost(), trace_exchange,
                      {routing_key, &view, {}, context.draw(), true, context.definitions().self()},
                      queues);
  catalog::apply_subscription_filters(catalog, {properties, {}, context.reactor().wall_ms()},
                                      queues);
  Destinations to;
  for (QueueId id : queues)
    if (const catalog::QueueInfo* queue = catalog.queue(id)) to.add(queue->group, id);
  if (to.groups.empty()) return;

  queue::Publish command;
  command.origin = sequencer_.origin(Purpose::none);
  command.content = make_content(message, properties);
  for (const Target& target : to.groups) {
    if (!context.groups().writable(target.group)) continue;
    command.queues = target.queues;
    client_.batch().add(target.group, command);
  }
}

}  // namespace warren::service
