#include "broker/protocols/http/arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/system/error_code.hpp>
#include <boost/url/pct_string_view.hpp>
#include <cctype>
#include <charconv>
#include <cstdint>

#include "broker/amqp_codec/table.h"
#include "broker/protocols/http/amqp_json.h"

namespace warren::http {

namespace {

namespace json = boost::json;

json::value value_of(const inspect::Argument& argument) {
  const std::string& type = argument.type;
  const std::string& text = argument.value;
  if (type == "longstr" || type == "shortstr" || type == "binary") return text_json(text);
  if (type == "bool") return json::value(text == "true");
  if (type == "void") return json::value(nullptr);
  std::int64_t integer = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), integer);
  if (error == std::errc{} && end == text.data() + text.size()) return json::value(integer);
  boost::system::error_code bad;
  json::value parsed = json::parse(text, bad);
  return bad ? text_json(text) : parsed;
}

bool is_nested(std::string_view type) {
  return type == "table" || type == "array";
}

std::string json_text(const amqp::Field& field) {
  amqp::FieldTable alone;
  alone.add("", field.value);
  return json::serialize(table_json(alone).begin()->value());
}

// FNV-1a: stable across nodes and versions, which is all that a path needs.
std::uint64_t hash_of(const inspect::Arguments& arguments) {
  std::uint64_t hash = 14695981039346656037u;
  const auto mix = [&](std::string_view text) {
    for (const unsigned char c : text)
      hash = (hash ^ c) * 1099511628211u;
    hash = (hash ^ 0xff) * 1099511628211u;
  };
  for (const inspect::Argument& argument : arguments) {
    mix(argument.name);
    mix(argument.type);
    mix(argument.value);
  }
  return hash;
}

}  // namespace

inspect::Arguments rows_of(const amqp::FieldTable& arguments) {
  inspect::Arguments rows;
  for (const amqp::Field& field : arguments.fields()) {
    const std::string type(amqp::type_name(field.value));
    rows.push_back(
        {field.name, type, is_nested(type) ? json_text(field) : amqp::to_string(field.value)});
  }
  return rows;
}

inspect::Arguments rows_of(const catalog::Arguments& arguments, std::string_view octets) {
  const bool nests = std::ranges::any_of(arguments, is_nested, &catalog::Argument::type);
  if (!nests || octets.empty()) return rows_of(arguments);
  const Result<amqp::FieldTable> table = amqp::decode_table_fields(octets);
  return table ? rows_of(*table) : rows_of(arguments);
}

inspect::Arguments rows_of(const catalog::Arguments& arguments) {
  inspect::Arguments rows;
  for (const catalog::Argument& argument : arguments)
    rows.push_back({argument.name, argument.type, argument.value});
  return rows;
}

json::object arguments_json(const inspect::Arguments& arguments) {
  json::object out;
  for (const inspect::Argument& argument : arguments) {
    const json::value name = text_json(argument.name);
    if (!out.contains(name.get_string())) out.emplace(name.get_string(), value_of(argument));
  }
  return out;
}

json::object definition_json(const catalog::Arguments& definition) {
  return arguments_json(rows_of(definition));
}

catalog::Argument argument_of(std::string_view name, const json::value& value) {
  if (value.is_string()) return {std::string(name), "longstr", std::string(value.get_string())};
  if (value.is_bool()) return {std::string(name), "bool", value.get_bool() ? "true" : "false"};
  const char* type = value.is_int64() ? "long" : value.is_array() ? "array" : "table";
  return {std::string(name), type, json::serialize(value)};
}

json::value name_or_null(const std::string& name) {
  return name.empty() ? json::value(nullptr) : json::value(name);
}

std::string exchange_named(const std::string& segment) {
  return segment == "amq.default" ? std::string() : segment;
}

std::string escaped(std::string_view text, std::string_view plain) {
  std::string out;
  for (const char c : text) {
    const auto octet = static_cast<unsigned char>(c);
    const bool stays = std::isalnum(octet) || plain.contains(c);
    out += stays ? std::string(1, c) : fmt::format("%{:02X}", octet);
  }
  return out;
}

std::string properties_key(const inspect::Binding& binding) {
  std::string key = escaped(binding.routing_key, "-_. ");
  std::ranges::replace(key, ' ', '+');
  if (!binding.arguments.empty()) return fmt::format("{}~{:x}", key, hash_of(binding.arguments));
  return key.empty() ? "~" : key;
}

// What is escaped once too little is as good, as in RabbitMQ.
bool has_key(const inspect::Binding& binding, std::string_view key) {
  const std::size_t tilde = std::min(key.find('~'), key.size());
  const auto routing_key = boost::urls::make_pct_string_view(key.substr(0, tilde));
  const std::string decoded = routing_key ? routing_key->decode(boost::urls::encoding_opts(true))
                                          : std::string(key.substr(0, tilde));
  const std::string hash =
      binding.arguments.empty() ? "" : fmt::format("{:x}", hash_of(binding.arguments));
  return decoded == binding.routing_key && key.substr(std::min(tilde + 1, key.size())) == hash;
}

}  // namespace warren::http
