#include "broker/node/events/event_message.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <string>
#include <utility>
#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/table.h"
#include "broker/json/amqp_table.h"
#include "broker/json/fields.h"

namespace warren {

namespace {

namespace json = boost::json;

std::string erlang_binary(json::string_view text) {
  return text.empty() ? "<<>>" : fmt::format("<<{}>>", json::serialize(text));
}

std::vector<std::string> erlang_fields(const json::object& table);

// "longstr,<<"a">>"
std::string erlang_typed_value(const json::value& value) {
  if (value.is_string()) return "longstr," + erlang_binary(value.get_string());
  if (value.is_null()) return "void,undefined";
  if (value.is_object())
    return fmt::format("table,[{}]", fmt::join(erlang_fields(value.get_object()), ","));
  if (value.is_array()) {
    std::vector<std::string> items;
    for (const json::value& item : value.get_array())
      items.push_back("{" + erlang_typed_value(item) + "}");
    return fmt::format("array,[{}]", fmt::join(items, ","));
  }
  if (value.is_double()) return fmt::format("double,{}", value.get_double());
  if (value.is_bool()) return "bool," + json::serialize(value);
  const bool is_small = value.is_int64() && std::in_range<std::int32_t>(value.get_int64());
  return (is_small ? "signedint," : "long,") + json::serialize(value);
}

std::vector<std::string> erlang_fields(const json::object& table) {
  std::vector<std::string> fields;
  for (const auto& [name, value] : table)
    fields.push_back(fmt::format("{{{},{}}}", erlang_binary(name), erlang_typed_value(value)));
  return fields;
}

// A vhost's "#{description => <<"a">>,tags => [<<"b">>]}"
std::string erlang_metadata(const json::value& value) {
  if (value.is_string()) return erlang_binary(value.get_string());
  std::vector<std::string> items;
  if (value.is_array()) {
    for (const json::value& item : value.get_array())
      items.push_back(erlang_metadata(item));
    return fmt::format("[{}]", fmt::join(items, ","));
  }
  for (const auto& [name, item] : value.as_object())
    items.push_back(std::string(name) + " => " + erlang_metadata(item));
  return fmt::format("#{{{}}}", fmt::join(items, ","));
}

// "{127,0,0,1}". The path of a Unix socket is unchanged.
std::string erlang_address(const std::string& host) {
  if (std::array<std::uint8_t, 4> bytes{}; inet_pton(AF_INET, host.c_str(), bytes.data()) == 1)
    return fmt::format("{{{}}}", fmt::join(bytes, ","));
  std::array<std::uint16_t, 8> words{};
  if (inet_pton(AF_INET6, host.c_str(), words.data()) != 1) return host;
  for (std::uint16_t& word : words)
    word = ntohs(word);
  return fmt::format("{{{}}}", fmt::join(words, ","));
}

amqp::FieldValue event_header(std::string_view event, std::string_view name,
                              const json::value& value) {
  if (const json::object* table = value.if_object()) {
    if (name == "metadata") return erlang_metadata(value);
    if (name != "arguments" && name != "client_properties")
      return json_util::to_table(value).value_or(amqp::FieldTable());
    amqp::FieldArray fields;
    for (std::string& field : erlang_fields(*table))
      fields.values.emplace_back(std::move(field));
    return fields;
  }
  if (value.is_uint64() && std::in_range<std::int64_t>(value.get_uint64()))
    return static_cast<std::int64_t>(value.get_uint64());
  if (!value.is_string()) return json_util::to_flat_field(value);
  std::string text(value.get_string());
  if (name == "host" || name == "peer_host") return erlang_address(text);
  if (name == "protocol" && text == "AMQP 0-9-1") return "{0,9,1}";
  if (name == "protocol" && text == "AMQP 1-0") return "{1,0}";
  if (name == "type" && event.starts_with("queue.")) return fmt::format("rabbit_{}_queue", text);
  return text;
}

void erase_largest_header(amqp::FieldTable& headers) {
  const auto size_of = [](const amqp::Field& field) {
    return amqp::encode_table(amqp::FieldTable{field}).size();
  };
  headers.erase(std::string(std::ranges::max_element(headers.fields(), {}, size_of)->name));
}

}  // namespace

service::SystemMessage event_message(const json::object& event, std::string_view node,
                                     std::uint64_t wall_ms) {
  service::SystemMessage message{.routing_key = json_util::text_at(event, "event")};
  amqp::BasicProperties properties;
  properties.delivery_mode = 2;
  properties.timestamp = amqp::Timestamp{wall_ms / 1000};
  amqp::FieldTable& headers = properties.headers.emplace();
  for (const auto& [name, value] : event)
    if (name != "event") headers.add(name, event_header(message.routing_key, name, value));
  headers.add("node", node);
  headers.add("timestamp_in_ms", static_cast<std::int64_t>(wall_ms));
  for (;; erase_largest_header(headers)) {
    message.properties = amqp::encode_properties(properties);
    if (amqp::fits_header_frame(message.properties)) return message;
  }
}

}  // namespace warren
