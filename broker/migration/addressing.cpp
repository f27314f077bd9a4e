#include "broker/migration/addressing.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "broker/amqp10_codec/annotations.h"
#include "broker/amqp10_codec/writer.h"
#include "broker/migration/mqtt/mqtt_sessions.h"

namespace warren::migration {

namespace {

constexpr std::string_view offset_header = "x-stream-offset";
constexpr std::uint64_t will_margin_ms = 1000;

std::optional<std::uint64_t> least(std::optional<std::uint64_t> a, std::optional<std::uint64_t> b) {
  return a && b ? std::min(a, b) : a ? a : b;
}

std::optional<std::uint64_t> own_ttl(const amqp::BasicProperties& properties) {
  if (!properties.expiration) return std::nullopt;
  const std::string& text = *properties.expiration;
  std::uint64_t ms = 0;
  const bool is_number =
      std::from_chars(text.data(), text.data() + text.size(), ms).ec == std::errc{};
  return is_number ? std::optional(ms) : std::nullopt;
}

// Rounds up to the end of the second, so that rounding never makes a message expire early.
std::uint64_t end_of(const amqp::Timestamp& time) {
  return std::min(time.seconds, UINT64_MAX / 1000 - 1) * 1000 + 999;
}

// Returns 0 if the message has no timestamp.
std::uint64_t newest_time_ms(const amqp::BasicProperties& properties) {
  std::uint64_t newest = properties.timestamp ? end_of(*properties.timestamp) : 0;
  if (!properties.headers) return newest;
  if (const auto stamped = properties.headers->as_integer("timestamp_in_ms"); stamped > 0)
    newest = static_cast<std::uint64_t>(*stamped);
  const amqp::FieldValue* deaths = properties.headers->find("x-death");
  const auto* all = deaths == nullptr ? nullptr : deaths->get_if<amqp::FieldArray>();
  if (all == nullptr || all->values.empty()) return newest;
  // An x-death entry records only the time of its first occurrence, so a repeated one is useless.
  const auto* last = all->values.front().get_if<amqp::FieldTable>();
  const amqp::FieldValue* time = last == nullptr ? nullptr : last->find("time");
  const auto* died = time == nullptr ? nullptr : time->get_if<amqp::Timestamp>();
  if (died == nullptr || last->as_integer("count") != 1) return 0;
  return std::max(newest, end_of(*died));
}

// A negative limit is none, and the other one then applies.
std::optional<std::uint64_t> delivery_limit_of(const json::value& own, const json::value& policy,
                                               bool is_quorum) {
  constexpr std::uint64_t usual_limit = 20;
  if (is_quorum && member(own, "x-delivery-limit").is_null() &&
      member(policy, "delivery-limit").is_null())
    return usual_limit;
  return least(count_at(own, "x-delivery-limit"), count_at(policy, "delivery-limit"));
}

void add_placement_header(amqp::BasicProperties& properties, const Message& message,
                          const Queue& queue, std::optional<std::uint64_t> ttl_ms) {
  amqp::FieldTable placement{{"x-place-in", queue.name}};
  if (ttl_ms) placement.add("ttl", static_cast<std::int64_t>(*ttl_ms));
  if (message.redelivered) placement.add("redelivered", true);
  if (!properties.headers) {
    placement.add("bare", true);
    properties.headers.emplace();
  }
  properties.headers->set("BCC", amqp::FieldArray{{std::move(placement)}});
}

void route_by_bindings(amqp::BasicProperties& properties, Message& message, const Queue& queue,
                       const Routes& routes) {
  const auto set = [&](std::string_view name, amqp::FieldValue value) {
    if (!properties.headers) properties.headers.emplace();
    properties.headers->set(name, std::move(value));
  };
  if (message.redelivered) set("x-redelivered", true);
  const bool has_cc = properties.headers && properties.headers->contains("CC");
  if (message.exchange.empty() && message.routing_key == queue.name && !has_cc) return;
  set("BCC", amqp::FieldArray{{migration_name, migration_routing_key(queue.name)}});
  if (!routes.exchanges.contains(message.exchange))
    set("x-original-exchange", std::exchange(message.exchange, migration_name));
}

}  // namespace

std::string migration_routing_key(std::string_view queue) {
  return fmt::format("{}-{:x}", migration_name, std::hash<std::string_view>()(queue));
}

Queue Queue::of(const json::value& row) {
  const json::value& own = member(row, "arguments");
  const json::value& policy = member(row, "effective_policy_definition");
  const auto has = [](const json::value& object, const char* name) {
    return !member(object, name).is_null();
  };
  const json::value& online = member(row, "online");
  Queue queue{
      .vhost = text_at(row, "vhost"),
      .name = text_at(row, "name"),
      .stream = text_at(row, "type") == "stream",
      .auto_delete = flag_at(row, "auto_delete"),
      .exclusive = flag_at(row, "exclusive"),
      .is_compacted = has(own, "x-compaction-key"),
      .dead_letters = has(own, "x-dead-letter-exchange") || has(policy, "dead-letter-exchange"),
      .own_limits =
          has(own, "x-message-ttl") || has(own, "x-max-length") || has(own, "x-max-length-bytes"),
      .ttl_ms = least(count_at(own, "x-message-ttl"), count_at(policy, "message-ttl")),
      .expires = has(own, "x-expires") || has(policy, "expires"),
      .quorum = text_at(row, "type") == "quorum",
      .single_active_consumer = flag_at(own, "x-single-active-consumer"),
      .in_minority = online.is_array() &&
                     2 * items_of(online).size() <= items_of(member(row, "members")).size()};
  if (!queue.stream) queue.delivery_limit = delivery_limit_of(own, policy, queue.quorum);
  const std::string overflow = has(policy, "overflow") && (queue.quorum || !has(own, "x-overflow"))
                                   ? text_at(policy, "overflow")
                                   : text_at(own, "x-overflow");
  queue.drops_when_full = overflow != "reject-publish" &&
                          (has(own, "x-max-length") || has(own, "x-max-length-bytes") ||
                           has(policy, "max-length") || has(policy, "max-length-bytes"));
  queue.is_down = !queue.quorum && !queue.stream && text_at(row, "state") == "down";
  queue.max_priority = static_cast<std::uint8_t>(count_at(own, "x-max-priority").value_or(0));
  queue.expires_ms = count_at(own, "x-expires");
  queue.policy_expires_ms = count_at(policy, "expires");
  if (queue.name.starts_with(will_queue_prefix) && has(own, "x-dead-letter-routing-key")) {
    queue.will_key = text_at(own, "x-dead-letter-routing-key");
    // The will must be dead-lettered before its queue expires.
    if (const auto expires_ms = queue.expires_ms)
      queue.ttl_ms = least(queue.ttl_ms, *expires_ms - std::min(*expires_ms, will_margin_ms));
  }
  return queue;
}

std::uint64_t remaining_ms(const amqp::BasicProperties& properties, std::uint64_t ttl_ms,
                           std::uint64_t now_ms) {
  const std::uint64_t since = newest_time_ms(properties);
  if (since == 0 || since >= now_ms || now_ms - since >= ttl_ms) return ttl_ms;
  return ttl_ms - (now_ms - since);
}

bool must_wait(const Queue& queue, const Routes& routes) {
  return routes.unbound && queue.dead_letters && queue.own_limits;
}

bool address_message(Message& message, const Queue& queue, const Routes& routes,
                     std::optional<std::uint64_t> now_ms) {
  amqp::BasicProperties properties = amqp::decode_properties(message.properties).value();
  if (queue.stream && properties.headers) properties.headers->erase(offset_header);
  const auto whole = queue.stream ? std::nullopt : least(own_ttl(properties), queue.ttl_ms);
  const auto left = whole && now_ms ? remaining_ms(properties, *whole, *now_ms) : whole;
  if (routes.direct_enqueue) {
    add_placement_header(properties, message, queue, left);
  } else {
    if (left != whole) properties.expiration = fmt::to_string(*left);
    if (routes.unbound && queue.dead_letters && properties.expiration) return false;
    route_by_bindings(properties, message, queue, routes);
  }
  message.properties = amqp::encode_properties(properties);
  return true;
}

bool address_by_queue_name(Message& message, const Queue& queue, std::size_t limit) {
  amqp::BasicProperties properties = amqp::decode_properties(message.properties).value();
  if (properties.headers) {
    if (properties.headers->contains("CC")) return false;  // CC would route to other queues too
    if (queue.stream) properties.headers->erase(offset_header);
    // The source added these headers on delivery, so they can be dropped.
    if (amqp::encode_properties(properties).size() > limit)
      for (const char* name : {"x-delivery-count", "x-acquired-count"})
        properties.headers->erase(name);
  }
  std::string encoded = amqp::encode_properties(properties);
  if (encoded.size() > limit) return false;
  message.properties = std::move(encoded);
  message.exchange.clear();
  message.routing_key = queue.name;
  return true;
}

bool address_over_amqp10(Message& message, const Queue& queue, const std::string& exchange) {
  const bool is_renamed = !exchange.empty() || message.routing_key != queue.name;
  if (is_renamed || message.redelivered) {
    std::string annotations;
    amqp10::Writer writer(annotations);
    const auto map = writer.begin_map();
    if (message.redelivered) writer.symbol("x-redelivered").boolean(true);
    if (is_renamed) writer.symbol("x-original-exchange").string(exchange);
    if (is_renamed) writer.symbol("x-original-routing-key").string(message.routing_key);
    writer.end(map);
    message.native = amqp10::annotate_native(message.native, annotations);
  }
  // As an annotation, it would route the message to other queues too.
  const amqp::HeaderEdit no_copies[] = {{"CC", std::nullopt}};
  message.properties = amqp::edit_headers(message.properties, no_copies).value();
  return is_renamed;
}

std::uint64_t offset_of(const Message& message, std::uint64_t expected) {
  const amqp::FieldTable headers =
      amqp::headers_of(amqp::scan_properties(message.properties).value());
  return static_cast<std::uint64_t>(headers.as_integer(offset_header).value_or(expected));
}

}  // namespace warren::migration
