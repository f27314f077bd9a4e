#include "broker/protocols/mqtt/session/will.h"

#include <string_view>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/mqtt_slice.h"
#include "broker/catalog/account_ids.h"
#include "broker/routing/hash.h"
#include "broker/service/publish/content_block.h"
#include "broker/service/publish/message_headers.h"
#include "broker/service/retained/store_access.h"

namespace warren::mqtt {

namespace {

constexpr std::uint8_t stored_will_version = 1;

// The views point into `stored`.
std::optional<service::Message> decode_will(std::string_view stored) {
  ByteReader in(stored);
  if (in.u8() != stored_will_version) return std::nullopt;
  queue::Content content;
  for (std::string_view* field : {&content.exchange, &content.routing_key, &content.properties,
                                  &content.native, &content.body})
    *field = in.string();
  if (!in.ok() || !amqp::scan_properties(content.properties)) return std::nullopt;
  return service::message_of(content, false);
}

}  // namespace

std::string encode_will(const service::Message& message) {
  ByteWriter out;
  out.u8(stored_will_version);
  for (const std::string_view field : {message.exchange, message.routing_key,
                                       message.raw_properties, message.native, message.body.view()})
    out.string(field);
  return out.take();
}

std::optional<service::GroupCommands> route_will(const DueWill& will,
                                                 const catalog::Snapshot& catalog, NodeId self,
                                                 std::uint64_t now_ms,
                                                 service::Interceptor* interceptor) {
  const std::string& vhost = will.key.vhost;
  std::optional<service::Message> message = decode_will(will.will);
  if (!message) return service::GroupCommands();
  std::optional<MqttSlice> slice = read_mqtt_slice(message->native);
  if (!slice || !catalog::is_same_vhost(catalog, vhost, will.key.vhost_id))
    return service::GroupCommands();
  // Nobody could be told of a refusal, so a will without room for more headers is sent as it is.
  if (interceptor != nullptr && interceptor->changes_publishes())
    message = interceptor->on_publish(*message, now_ms).value_or(*message);

  const service::MessageHeaders headers(message->properties);
  routing::Message routed{message->routing_key, &headers};
  routed.node = self;
  routed.random = routing::hash_mix(will.epoch.value, 0);
  routed.mqtt_topic = slice->topic;
  std::vector<QueueId> queues;
  (void)catalog.route(vhost, message->exchange, routed, queues);
  catalog::apply_subscription_filters(catalog, {message->raw_properties, message->native, now_ms},
                                      queues);
  service::Destinations to;
  for (const QueueId id : queues)
    if (const catalog::QueueInfo* info = catalog.queue(id)) to.add(info->group, id);
  if (slice->retain && !service::add_retained_store(catalog, vhost, to)) return std::nullopt;

  std::string native;
  slice->published_at_ms = now_ms;
  append_mqtt_slice(native, *slice);
  message->native = native;
  // Headers with a meaning, such as x-delay, are not checked at CONNECT and have no effect.
  queue::Publish publish;
  publish.content = service::make_content(*message, message->raw_properties);
  publish.persistent = message->properties.persistent();
  publish.ttl_ms = service::ttl_of(message->properties).value_or(std::nullopt);
  service::GroupCommands commands;
  for (const service::Target& target : to.groups) {
    publish.queues = target.queues;
    service::commands_of(commands, target.group).emplace_back(publish);
  }
  return commands;
}

}  // namespace warren::mqtt
