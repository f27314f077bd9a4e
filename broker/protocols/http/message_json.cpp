#include "broker/protocols/http/message_json.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cmath>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <variant>

#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/wire.h"
#include "broker/auth/password.h"
#include "broker/protocols/http/amqp_json.h"

namespace warren::http {

namespace {

namespace json = boost::json;

constexpr std::string_view key_header = "x-message-key";

void add(json::object& out, std::string_view name, const std::optional<std::string>& property) {
  if (property) out[name] = text_json(*property);
}
void add(json::object& out, std::string_view name, std::optional<std::uint64_t> property) {
  if (property) out[name] = *property;
}

// The keys of BCC nobody is to see.
json::object properties_json(const queue::Content& content) {
  amqp::BasicProperties p =
      amqp::decode_properties(content.properties).value_or(amqp::BasicProperties());
  json::object out;
  add(out, "content_type", p.content_type);
  add(out, "content_encoding", p.content_encoding);
  if (p.headers) {
    if (content.has_bcc) p.headers->erase("BCC");
    out["headers"] = table_json(*p.headers);
  }
  add(out, "delivery_mode", p.delivery_mode);
  add(out, "priority", p.priority);
  add(out, "correlation_id", p.correlation_id);
  add(out, "reply_to", p.reply_to);
  add(out, "expiration", p.expiration);
  add(out, "message_id", p.message_id);
  if (p.timestamp) out["timestamp"] = p.timestamp->seconds;
  add(out, "type", p.type);
  add(out, "user_id", p.user_id);
  add(out, "app_id", p.app_id);
  add(out, "cluster_id", p.cluster_id);
  return out;
}

bool is_among(const amqp::FieldValue& keys, const std::string& key) {
  if (const auto* words = keys.get_if<std::string>())
    return !key.contains(' ') && (" " + *words + " ").contains(" " + key + " ");
  const auto* array = keys.get_if<amqp::FieldArray>();
  return array != nullptr &&
         std::ranges::find(array->values, amqp::FieldValue(key)) != array->values.end();
}

}  // namespace

// A table is decoded only where its octets may have the header.
bool has_key(const queue::Content& content, const std::string& key) {
  const auto scan = amqp::scan_properties(content.properties);
  if (!scan) return false;
  if (scan->message_id == key || scan->correlation_id == key) return true;
  if (!scan->headers || !scan->headers->contains(key_header)) return false;
  const amqp::FieldTable headers = amqp::headers_of(*scan);
  const amqp::FieldValue* keys = headers.find(key_header);
  return keys != nullptr && is_among(*keys, key);
}

json::object message_json(const queue::Delivery& message, const Payload& payload) {
  std::uint64_t size = message.content.body.size();
  for (const queue::BodyPart& part : message.parts)
    size += part.size;
  // A text that was cut within a character is one without it.
  std::string_view text = payload.octets;
  for (int i = 0; payload.cut && i < 3 && !amqp::is_utf8(text); ++i)
    text.remove_suffix(std::min<std::size_t>(1, text.size()));
  const bool is_text = payload.as_text && amqp::is_utf8(text);
  return {
      {"payload_bytes", size},
      {"redelivered", message.redelivered},
      {"exchange", text_json(message.content.exchange)},
      {"routing_key", text_json(message.content.routing_key)},
      {"properties", properties_json(message.content)},
      {"payload", is_text ? json::value(text) : json::value(auth::base64_encode(payload.octets))},
      {"payload_encoding", is_text ? "string" : "base64"}};
}

}  // namespace warren::http
