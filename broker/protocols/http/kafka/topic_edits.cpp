// Creates, configures, extends and deletes a topic, with the requests that a Kafka client sends.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstdint>
#include <expected>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/json/fields.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/kafka/kafka_client.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/kafka/codec/messages/configs.h"
#include "broker/protocols/kafka/codec/messages/topic_admin.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

struct TopicEdit {
  std::string topic;
  std::int32_t partitions = -1;  // -1 in both: the default
  std::int16_t replication_factor = -1;
  std::map<std::string, std::optional<std::string>> settings;
  bool is_dry_run = false;
};

std::optional<std::string> topic_setting_text(const json::value& value) {
  if (value.is_null()) return std::nullopt;
  return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
}

// An unknown member is refused, so that a misspelt "dry_run" changes nothing.
std::expected<TopicEdit, Response> topic_edit_of(const Request& request,
                                                 std::initializer_list<std::string_view> known) {
  const auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  TopicEdit edit;
  edit.topic = request.at("topic");
  for (const auto& member : *members) {
    const std::string_view name(member.key());
    const json::value& value = member.value();
    const std::optional<std::uint64_t> count = json_util::count_at(*members, name);
    if (std::ranges::count(known, name) == 0)
      return std::unexpected(
          bad_request(fmt::format("'{}' is unknown: use {}", name, fmt::join(known, ", "))));
    if (name == "partitions" && count) {
      edit.partitions = static_cast<std::int32_t>(std::min<std::uint64_t>(*count, INT32_MAX));
    } else if (name == "replication_factor" && count) {
      edit.replication_factor =
          static_cast<std::int16_t>(std::min<std::uint64_t>(*count, INT16_MAX));
    } else if (name == "dry_run" && value.is_bool()) {
      edit.is_dry_run = value.get_bool();
    } else if (name == "settings" && value.is_object()) {
      for (const auto& setting : value.get_object())
        edit.settings[std::string(setting.key())] = topic_setting_text(setting.value());
    } else {
      const char* wanted = name == "settings"  ? "an object"
                           : name == "dry_run" ? "true or false"
                                               : "a positive whole number";
      return std::unexpected(bad_request(fmt::format("{} must be {}", name, wanted)));
    }
  }
  return edit;
}

// The result points into `edit`.
template <typename Config>
std::vector<Config> configs_of_edit(const TopicEdit& edit) {
  std::vector<Config> configs;
  for (const auto& [name, value] : edit.settings) {
    Config& config = configs.emplace_back();
    config.name = name;
    if (value)
      config.value = std::string_view(*value);
    else
      config.operation = kafka::ConfigOperation::erase;
  }
  return configs;
}

template <typename Results>
const auto& only_topic_result(const Results& results) {
  if constexpr (requires { results.resources; })
    return results.resources.front();
  else
    return results.topics.front();
}

// The local socket lends the name of an administrator, who may have no permissions in the vhost.
template <typename Message>
awaitable<Response> send_topic_edit(Context& context, Request request, Message message,
                                    unsigned status) {
  if (request.connection.peer_is_owner && request.is_administrator())
    request = as_node(std::move(request));
  const auto client = KafkaClient::open(context, request);
  if (!client) co_return client.error();
  const auto response = co_await (*client)->call(std::move(message));
  if (!response) co_return response.error();
  const auto& result = only_topic_result(*response);
  if (result.error != kafka::ErrorCode::none) co_return kafka_refusal(result.error, result.message);
  co_return Response{status, nullptr};
}

awaitable<Response> create_kafka_topic(Context& context, Request request) {
  const auto edit =
      topic_edit_of(request, {"partitions", "replication_factor", "settings", "dry_run"});
  if (!edit) co_return edit.error();
  kafka::CreateTopicsRequest message;
  message.topics.push_back({.name = edit->topic,
                            .partitions = edit->partitions,
                            .replication_factor = edit->replication_factor,
                            .configs = configs_of_edit<kafka::ConfigValue>(*edit)});
  message.timeout_ms = KafkaClient::request_timeout_ms;
  message.only_validates = edit->is_dry_run;
  co_return co_await send_topic_edit(context, std::move(request), std::move(message),
                                     edit->is_dry_run ? 204u : 201u);
}

awaitable<Response> configure_kafka_topic(Context& context, Request request) {
  const auto edit = topic_edit_of(request, {"settings", "dry_run"});
  if (!edit) co_return edit.error();
  kafka::IncrementalAlterConfigsRequest message;
  message.resources.push_back(
      {.name = edit->topic, .configs = configs_of_edit<kafka::IncrementalConfigEdit>(*edit)});
  message.only_validates = edit->is_dry_run;
  co_return co_await send_topic_edit(context, std::move(request), std::move(message), 204u);
}

awaitable<Response> extend_kafka_topic(Context& context, Request request) {
  const auto edit = topic_edit_of(request, {"partitions", "dry_run"});
  if (!edit) co_return edit.error();
  kafka::CreatePartitionsRequest message;
  message.topics.push_back({.name = edit->topic, .count = edit->partitions});
  message.timeout_ms = KafkaClient::request_timeout_ms;
  message.only_validates = edit->is_dry_run;
  co_return co_await send_topic_edit(context, std::move(request), std::move(message), 204u);
}

awaitable<Response> delete_kafka_topic(Context& context, Request request) {
  const std::string topic = request.at("topic");
  kafka::DeleteTopicsRequest message;
  message.names.emplace_back(topic);
  message.timeout_ms = KafkaClient::request_timeout_ms;
  co_return co_await send_topic_edit(context, std::move(request), std::move(message), 204u);
}

}  // namespace

std::span<const Route> kafka_topic_edit_routes() {
  using enum Access;
  static constexpr auto routes = std::to_array<Route>({
      {"PUT", "warren/kafka/topics/:vhost/:topic", create_kafka_topic, vhost},
      {"POST", "warren/kafka/topics/:vhost/:topic/settings", configure_kafka_topic, vhost},
      {"POST", "warren/kafka/topics/:vhost/:topic/partitions", extend_kafka_topic, vhost},
      {"DELETE", "warren/kafka/topics/:vhost/:topic", delete_kafka_topic, vhost},
  });
  return routes;
}

}  // namespace warren::http
