#include "broker/protocols/mqtt/session/will.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/mqtt_slice.h"
#include "broker/catalog/account_ids.h"
#include "broker/routing/hash.h"
#include "broker/service/access/permissions.h"
#include "broker/service/publish/content_block.h"
#include "broker/service/publish/message_headers.h"
#include "broker/service/retained/store_access.h"

namespace warren::mqtt {

namespace {

constexpr std::uint8_t stored_will_version = 1;

// The views point into the reader's bytes.
std::optional<service::Message> decode_will(ByteReader& in) {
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

void append_will_owner(std::string& stored, const WillOwner& owner) {
  ByteWriter out;
  out.string(owner.user);
  out.varint(owner.cluster_id);
  out.varint(owner.seen_at.value);
  out.u8(owner.has_permissions ? 1 : 0);
  stored += out.take();
}

std::optional<WillView> view_will(std::string_view stored) {
  ByteReader in(stored);
  if (in.u8() != stored_will_version) return std::nullopt;
  WillView will;
  for (int field = 0; field < 4; ++field)  // the slice is the fourth
    will.native = in.string();
  will.body_bytes = in.varint();
  will.body = in.raw(std::min<std::uint64_t>(will.body_bytes, in.remaining()));
  if (!in.ok()) return std::nullopt;
  will.user = in.string();
  return will;
}

Result<void> check_will_owner(const DueWill& will, const catalog::Snapshot& catalog) {
  ByteReader in(will.will);
  const std::optional<service::Message> message = decode_will(in);
  if (!message || in.at_end()) return {};
  WillOwner owner{std::string(in.string()), in.varint(), CatalogIndex(in.varint()), in.u8() != 0};
  if (!in.ok()) return fail(ReplyCode::access_refused, "the record of its user is damaged");
  if (owner.cluster_id != catalog.cluster_id()) owner.seen_at = catalog.index();
  // The connection was checked against a later catalog than this one.
  if (catalog.index() < owner.seen_at) return {};
  if (!catalog::is_same_user(catalog, owner.user, owner.seen_at))
    return fail(ReplyCode::access_refused, fmt::format("user '{}' is deleted", owner.user));
  if (!owner.has_permissions) return {};
  service::Permissions permissions;
  permissions.set_client_id(will.key.client_id);
  permissions.set(owner.user, will.key.vhost, catalog.index());
  Result<void> allowed = permissions.check(catalog, service::Access::write,
                                           service::Resource::exchange, message->exchange);
  if (!allowed) return allowed;
  return permissions.check_publish(catalog, message->exchange, message->routing_key, {});
}

std::optional<service::GroupCommands> route_will(const DueWill& will,
                                                 const catalog::Snapshot& catalog, NodeId self,
                                                 std::uint64_t now_ms,
                                                 service::Interceptor* interceptor) {
  const std::string& vhost = will.key.vhost;
  ByteReader in(will.will);
  std::optional<service::Message> message = decode_will(in);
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
