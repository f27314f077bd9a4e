// /api/warren/kafka, and its topics with their partitions. A figure that is unknown, because a
// partition's leader does not answer, is null.
#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/catalog/topics/topic_description.h"
#include "broker/catalog/topics/topic_directory.h"
#include "broker/config/settings.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/background_listing.h"
#include "broker/protocols/http/kafka/group_survey.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/visibility.h"
#include "broker/protocols/kafka/monitoring/enabled_nodes.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using SharedStates = std::shared_ptr<const std::vector<inspect::LogState>>;

awaitable<SharedStates> states_of_topics(Context& context, std::span<const catalog::Topic> topics) {
  std::vector<QueueId> streams = co_await aside(context.inspector, [topics] {
    std::vector<QueueId> ids;
    for (const catalog::Topic& topic : topics)
      for (const catalog::QueueInfo* stream : topic.streams())
        ids.push_back(stream->id);
    return ids;
  });
  auto states = co_await partition_states(context, std::move(streams));
  co_return std::make_shared<const std::vector<inspect::LogState>>(std::move(states));
}

std::string_view cleanup_policy_of(const catalog::TopicSettings& settings) {
  if (!settings.compacts) return "delete";
  return settings.deletes ? "compact,delete" : "compact";
}

json::object kafka_topic_json(const catalog::Topic& topic, kafka::StreamStates states) {
  std::uint64_t records = 0, bytes = 0, unknown = 0;
  for (const catalog::QueueInfo* stream : topic.streams()) {
    const inspect::LogState* state = kafka::find_state(states, stream->id);
    records += state != nullptr ? state->records : 0;
    bytes += state != nullptr ? state->bytes : 0;
    unknown += state != nullptr ? 0 : 1;
  }
  return {{"vhost", topic.vhost()},
          {"name", topic.name()},
          {"id", catalog::topic_id_text(topic.id())},
          {"super_stream", topic.is_super_stream()},
          {"partitions", topic.partition_count()},
          {"unavailable_partitions", unknown},
          {"records", unknown == 0 ? json::value(records) : json::value()},
          {"bytes", unknown == 0 ? json::value(bytes) : json::value()},
          {"cleanup_policy", std::string(cleanup_policy_of(topic.settings()))}};
}

// A partition whose stream was deleted keeps its number, and has no other value.
json::object kafka_partition_json(const catalog::Topic& topic, std::uint32_t number,
                                  kafka::StreamStates states) {
  json::object out{{"vhost", topic.vhost()}, {"partition", number}};
  for (const char* name :
       {"stream", "leader", "epoch", "first_offset", "end_offset", "records", "bytes"})
    out[name] = nullptr;
  const catalog::QueueInfo* stream = topic.partition(number);
  if (stream == nullptr) return out;
  out["stream"] = stream->name;
  const inspect::LogState* state = kafka::find_state(states, stream->id);
  if (state == nullptr) return out;
  out["leader"] = state->node;
  out["epoch"] = state->term;
  out["first_offset"] = state->first;
  out["end_offset"] = state->end;
  out["records"] = state->records;
  out["bytes"] = state->bytes;
  return out;
}

std::optional<catalog::Topic> topic_in_path(const catalog::Snapshot* catalog,
                                            const Request& request) {
  if (catalog == nullptr) return std::nullopt;
  return catalog::find_topic(*catalog, request.at("vhost"), request.at("topic"));
}

awaitable<Response> get_kafka_topics(Context& context, Request request) {
  const auto catalog = context.catalog();
  if (!catalog) co_return list_response(request, {});
  std::vector<catalog::Topic> topics = co_await aside(context.inspector, [&] {
    std::vector<catalog::Topic> all = request.part.contains("vhost")
                                          ? catalog::list_topics(*catalog, request.at("vhost"))
                                          : catalog::list_topics(*catalog);
    std::erase_if(all, [&](const catalog::Topic& topic) {
      return !may_look_into(*catalog, request, topic.vhost());
    });
    return all;
  });
  const SharedStates states = co_await states_of_topics(context, topics);
  co_return co_await answer_aside(context.inspector, [&] {
    const auto owned = std::make_shared<const std::vector<catalog::Topic>>(std::move(topics));
    // The topics point into the snapshot.
    const auto row = [catalog, owned, states](std::size_t i) {
      return kafka_topic_json((*owned)[i], *states);
    };
    return rows_response(request, {owned->size(), row, states->size() * sizeof(inspect::LogState)});
  });
}

awaitable<Response> get_kafka_topic(Context& context, Request request) {
  const auto catalog = context.catalog();
  const auto topic = topic_in_path(catalog.get(), request);
  if (!topic) co_return not_found();
  const SharedStates states = co_await states_of_topics(context, {&*topic, 1});
  co_return co_await answer_aside(context.inspector, [&] {
    json::object out = kafka_topic_json(*topic, *states);
    json::object& settings = out["settings"].emplace_object();
    const catalog::TopicDefaults defaults{
        catalog::write_quorum(*catalog),
        std::min<std::uint64_t>(context.settings.kafka_max_request_size,
                                context.settings.max_message_size)};
    for (const auto& setting : catalog::describe_settings(*catalog, *topic, defaults))
      settings[std::string(setting.info->name)] = setting.value;
    return one_response(request, json::array{std::move(out)});
  });
}

awaitable<Response> get_kafka_partitions(Context& context, Request request) {
  const auto catalog = context.catalog();
  const auto topic = topic_in_path(catalog.get(), request);
  if (!topic) co_return not_found();
  const SharedStates states = co_await states_of_topics(context, {&*topic, 1});
  // The topic points into the snapshot.
  const auto row = [catalog, topic = *topic, states](std::size_t i) {
    return kafka_partition_json(topic, static_cast<std::uint32_t>(i), *states);
  };
  const Rows rows{topic->partition_count(), row, states->size() * sizeof(inspect::LogState)};
  co_return co_await answer_aside(context.inspector, [&] { return rows_response(request, rows); });
}

awaitable<Response> get_topic_of_stream(Context& context, Request request) {
  const auto catalog = context.catalog();
  const auto* stream = catalog ? catalog->queue(request.at("vhost"), request.at("queue")) : nullptr;
  if (stream == nullptr) co_return not_found();
  json::object out{{"topic", nullptr}, {"partition", nullptr}};
  if (const auto topic = catalog::topic_of(*catalog, *stream)) {
    out["topic"] = topic->name();
    for (std::uint32_t number = 0; number < topic->partition_count(); ++number)
      if (topic->partition(number) == stream) out["partition"] = number;
  }
  co_return Response{200, std::move(out)};
}

// Plain streams are topics too, so only those that Kafka's clients created or altered count.
awaitable<Response> get_kafka_status(Context& context, Request request) {
  const auto catalog = context.catalog();
  const auto survey = co_await survey_groups(context, std::nullopt, {});
  if (!survey) co_return survey.error();
  co_return co_await answer_aside(context.inspector, [&] {
    const auto is_own_group = [&](const kafka::GroupSummary& summary) {
      return may_look_into(*catalog, request, summary.group.vhost);
    };
    const auto is_own_topic = [&](const catalog::Topic& topic) {
      return topic.definition() != catalog::TopicDefinition() &&
             may_look_into(*catalog, request, topic.vhost());
    };
    const bool has_data = catalog && (std::ranges::any_of(survey->groups, is_own_group) ||
                                      std::ranges::any_of(list_topics(*catalog), is_own_topic));
    return Response{200,
                    json::object{{"enabled", catalog && kafka::is_enabled_on_any_node(*catalog)},
                                 {"has_data", has_data},
                                 {"all_groups_available", survey->is_complete}}};
  });
}

}  // namespace

std::span<const Route> kafka_topic_routes() {
  using enum Access;
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/kafka", get_kafka_status, login},
      {"GET", "warren/kafka/topics", get_kafka_topics, login},
      {"GET", "warren/kafka/topics/:vhost", get_kafka_topics, vhost},
      {"GET", "warren/kafka/topics/:vhost/:topic", get_kafka_topic, vhost},
      {"GET", "warren/kafka/topics/:vhost/:topic/partitions", get_kafka_partitions, vhost},
      {"GET", "warren/kafka/streams/:vhost/:queue", get_topic_of_stream, vhost},
  });
  return routes;
}

}  // namespace warren::http
