// PUT /api/stream/super-streams/vhost/name: a direct exchange and a stream for each partition, as
// RabbitMQ's clients make them one by one. For administrators. What is there already stays.
#include <boost/json/object.hpp>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/arguments.h"
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;

constexpr std::int64_t default_partitions = 3, most_partitions = 1000;

// A number that is given as text, as by RabbitMQ's own tools.
std::optional<std::int64_t> number_of(const json::value& value) {
  if (value.is_int64()) return value.get_int64();
  if (!value.is_string()) return std::nullopt;
  const json::string& text = value.get_string();
  std::int64_t number = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool whole = fault == std::errc{} && end == text.data() + text.size();
  return whole ? std::optional(number) : std::nullopt;
}

std::string trimmed(std::string_view text) {
  const std::size_t first = std::min(text.find_first_not_of(' '), text.size());
  text.remove_prefix(first);
  return std::string(text.substr(0, text.find_last_not_of(' ') + 1));
}

// The binding keys: those that are given, or 0, 1 and so on. None: there is no such number.
std::vector<std::string> keys_of(const json::object& members) {
  std::vector<std::string> keys;
  const std::string given = text_of(members, "binding-keys");
  for (std::size_t at = 0; at < given.size();) {
    const std::size_t end = std::min(given.find(',', at), given.size());
    const std::string key = trimmed(std::string_view(given).substr(at, end - at));
    if (!key.empty()) keys.push_back(key);
    at = end + 1;
  }
  if (!keys.empty()) return keys;
  const json::value* partitions = members.if_contains("partitions");
  const std::int64_t count =
      partitions == nullptr ? default_partitions : number_of(*partitions).value_or(0);
  for (std::int64_t i = 0; i < count && count <= most_partitions; ++i)
    keys.push_back(std::to_string(i));
  return keys;
}

// In the order in which they must be made.
std::vector<catalog::Command> commands_of(const std::string& vhost, const std::string& name,
                                          const std::vector<std::string>& keys,
                                          const catalog::Arguments& retention) {
  catalog::DeclareExchange exchange{vhost, name, "direct", true};
  exchange.arguments = {{"x-super-stream", "bool", "true"}};
  std::vector<catalog::Command> commands{exchange};
  for (std::size_t i = 0; i < keys.size(); ++i) {
    catalog::DeclareQueue partition;
    partition.vhost = vhost;
    partition.name = name + "-" + keys[i];
    partition.durable = true;
    partition.arguments = {{"x-queue-type", "longstr", "stream"}};
    partition.arguments.insert(partition.arguments.end(), retention.begin(), retention.end());
    catalog::Bind bind;
    bind.vhost = vhost;
    bind.source = name;
    bind.destination = partition.name;
    bind.routing_key = keys[i];
    bind.arguments = {{"x-stream-partition-order", "long", std::to_string(i)}};
    commands.emplace_back(std::move(partition));
    commands.emplace_back(std::move(bind));
  }
  return commands;
}

}  // namespace

boost::asio::awaitable<Response> put_super_stream(Definitions& definitions, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const std::vector<std::string> keys = keys_of(*members);
  if (keys.empty())
    co_return bad_request("partitions must be a number from 1 to " +
                          std::to_string(most_partitions));
  catalog::Arguments retention;
  if (const json::value* given = members->if_contains("arguments")) {
    if (!given->is_object()) co_return bad_request("arguments must be a dictionary");
    for (const auto& [name, value] : given->get_object()) {
      const auto number = number_of(value);
      retention.push_back(
          argument_of(name.starts_with("x-") ? std::string(name) : "x-" + std::string(name),
                      number ? json::value(*number) : value));
    }
  }
  // First, so that nothing is made of which a part would be refused.
  catalog::Arguments arguments = retention;
  arguments.push_back({"x-queue-type", "longstr", "stream"});
  if (auto good =
          catalog::check_queue_arguments(arguments, request.at("name"), request.at("vhost"));
      !good)
    co_return bad_request(good.error().text);
  Response first;
  for (catalog::Command& command :
       commands_of(request.at("vhost"), request.at("name"), keys, retention)) {
    const Response made = co_await answer_change(definitions, std::move(command));
    if (made.status >= 300) co_return made;
    if (first.status == 200) first = made;
  }
  co_return first;
}

}  // namespace warren::http
