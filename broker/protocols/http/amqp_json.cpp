#include "broker/protocols/http/amqp_json.h"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/system/error_code.hpp>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "broker/amqp_codec/wire.h"
#include "broker/auth/password.h"

namespace warren::http {

namespace {

namespace json = boost::json;

using Refused = std::unexpected<Response>;

json::value value_json(const amqp::FieldValue& value) {
  return std::visit(
      [&](const auto& v) -> json::value {
        using T = std::remove_cvref_t<decltype(v)>;
        if constexpr (std::is_same_v<T, amqp::Void>) {
          return nullptr;
        } else if constexpr (std::is_floating_point_v<T>) {
          return std::isfinite(v) ? json::value(static_cast<double>(v)) : json::value(nullptr);
        } else if constexpr (std::is_arithmetic_v<T>) {
          return json::value(v);
        } else if constexpr (std::is_same_v<T, std::string>) {
          return text_json(v);
        } else if constexpr (std::is_same_v<T, amqp::FieldTable>) {
          return table_json(v);
        } else if constexpr (std::is_same_v<T, amqp::FieldArray>) {
          json::array items;
          for (const amqp::FieldValue& item : v.values)
            items.push_back(value_json(item));
          return items;
        } else if constexpr (std::is_same_v<T, amqp::Timestamp>) {
          return v.seconds;
        } else if constexpr (std::is_same_v<T, amqp::ByteArray>) {
          return json::value(auth::base64_encode(v.octets));
        } else {
          return json::value(amqp::to_string(value));
        }
      },
      value.variant());
}

std::expected<amqp::FieldValue, Response> field_of(const json::value& value) {
  if (const auto* text = value.if_string())
    return amqp::FieldValue(std::string_view(text->data(), text->size()));
  if (const auto* flag = value.if_bool()) return amqp::FieldValue(*flag);
  if (const auto* number = value.if_int64()) return amqp::FieldValue(*number);
  if (const auto* number = value.if_double()) return amqp::FieldValue(*number);
  if (value.is_null()) return amqp::FieldValue(amqp::Void());
  if (value.is_object()) {
    auto table = table_of(value);
    if (!table) return Refused(table.error());
    return amqp::FieldValue(*std::move(table));
  }
  if (const auto* items = value.if_array()) {
    amqp::FieldArray array;
    for (const json::value& item : *items) {
      auto field = field_of(item);
      if (!field) return field;
      array.values.push_back(*std::move(field));
    }
    return amqp::FieldValue(std::move(array));
  }
  return Refused(bad_request("whole numbers of over 63 bits have no type in AMQP"));
}

std::expected<void, Response> take_text(const json::object& members, const char* name,
                                        std::optional<std::string>& into) {
  const json::value* value = members.if_contains(name);
  if (value == nullptr) return {};
  const auto* text = value->if_string();
  if (text == nullptr || text->size() > amqp::short_string_limit)
    return Refused(bad_request(fmt::format("{} must be a string of up to 255 octets", name)));
  into = std::string(text->data(), text->size());
  return {};
}

template <typename Number>
std::expected<void, Response> take_number(const json::object& members, const char* name,
                                          std::optional<Number>& into) {
  const json::value* value = members.if_contains(name);
  if (value == nullptr) return {};
  boost::system::error_code error;
  into = value->to_number<Number>(error);
  if (error) return Refused(bad_request(fmt::format("{} must be a whole number", name)));
  return {};
}

std::expected<void, Response> take_headers(const json::object& members,
                                           amqp::BasicProperties& into) {
  const json::value* headers = members.if_contains("headers");
  if (headers == nullptr) return {};
  auto table = table_of(*headers);
  if (!table) return Refused(table.error());
  into.headers = *std::move(table);
  return {};
}

}  // namespace

// JSON has text only: other octets are shown in base64.
json::value text_json(std::string_view octets) {
  return amqp::is_utf8(octets) ? json::value(octets) : json::value(auth::base64_encode(octets));
}

json::object table_json(const amqp::FieldTable& table) {
  json::object out;
  for (const amqp::Field& field : table.fields())
    out.emplace(text_json(field.name).get_string(), value_json(field.value));
  return out;
}

std::expected<amqp::FieldTable, Response> table_of(const json::value& value) {
  amqp::FieldTable table;
  if (value.is_array() && value.get_array().empty()) return table;
  if (!value.is_object()) return Refused(bad_request("arguments and headers must be objects"));
  for (const auto& [name, member] : value.get_object()) {
    if (name.size() > amqp::short_string_limit)
      return Refused(bad_request("names in a table have at most 255 octets"));
    auto field = field_of(member);
    if (!field) return Refused(field.error());
    table.add(std::string(name), *std::move(field));
  }
  return table;
}

std::expected<amqp::FieldTable, Response> arguments_of(const json::object& members) {
  const json::value* arguments = members.if_contains("arguments");
  return arguments == nullptr ? amqp::FieldTable() : table_of(*arguments);
}

std::expected<amqp::BasicProperties, Response> properties_of(const json::value& value) {
  amqp::BasicProperties properties;
  if (value.is_array() && value.get_array().empty()) return properties;
  const json::object* members = value.if_object();
  if (members == nullptr) return Refused(bad_request("properties must be an object"));
  std::optional<std::uint64_t> timestamp;
  auto taken = take_headers(*members, properties);
  const auto text = [&](const char* name, std::optional<std::string>& into) {
    if (taken) taken = take_text(*members, name, into);
  };
  text("content_type", properties.content_type);
  text("content_encoding", properties.content_encoding);
  text("correlation_id", properties.correlation_id);
  text("reply_to", properties.reply_to);
  text("expiration", properties.expiration);
  text("message_id", properties.message_id);
  text("type", properties.type);
  text("user_id", properties.user_id);
  text("app_id", properties.app_id);
  text("cluster_id", properties.cluster_id);
  if (taken) taken = take_number(*members, "delivery_mode", properties.delivery_mode);
  if (taken) taken = take_number(*members, "priority", properties.priority);
  if (taken) taken = take_number(*members, "timestamp", timestamp);
  if (!taken) return Refused(taken.error());
  if (timestamp) properties.timestamp = amqp::Timestamp{*timestamp};
  return properties;
}

}  // namespace warren::http
