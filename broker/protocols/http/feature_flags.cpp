// GET /api/feature-flags and PUT /api/feature-flags/name/enable. What clients of RabbitMQ look for
// is there, and stays so. Warren's own flags are its levels (catalog/levels.h).
#include <algorithm>
#include <array>

#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;

struct FeatureFlag {
  std::string_view name, description;
};

// RabbitMQ's names, of what means something here.
constexpr std::array flags{
    FeatureFlag{"classic_queue_type_delivery_support", "Classic queues on every node"},
    FeatureFlag{"detailed_queues_endpoint", "Queues in full or in short in the HTTP API"},
    FeatureFlag{"maintenance_mode_status", "Nodes that are left in peace for a while"},
    FeatureFlag{"quorum_queue", "Replicated queues"},
    FeatureFlag{"stream_filtering", "Streams that are read in part"},
    FeatureFlag{"stream_queue", "Streams"},
    FeatureFlag{"stream_single_active_consumer", "Streams with a single active consumer"},
    FeatureFlag{"user_limits", "Limits of users"},
    FeatureFlag{"virtual_host_metadata", "Virtual hosts with a description"},
};

// Those that changed RabbitMQ's insides. Scripts enable them by name.
constexpr auto needless_flags = std::to_array<std::string_view>(
    {"classic_mirrored_queue_version", "direct_exchange_routing_v2", "drop_unroutable_metric",
     "empty_basic_get_metric", "feature_flags_v2", "implicit_default_bindings", "khepri_db",
     "listener_records_in_ets", "message_containers", "message_containers_deaths_v2",
     "quorum_queue_non_voters", "rabbit_exchange_type_local_random", "rabbitmq_4.0.0",
     "rabbitmq_4.1.0", "rabbitmq_4.2.0", "restart_streams", "stream_sac_coordinator_unblock_group",
     "stream_update_config_command", "tracking_records_in_ets"});

json::object row(std::string_view name, bool enabled, std::string_view stability,
                 std::string_view description) {
  return {{"name", name},           {"state", enabled ? "enabled" : "disabled"},
          {"stability", stability}, {"provided_by", "warren"},
          {"desc", description},    {"doc_url", ""}};
}

// The level that the flag of that name stands for: the released one where it is always on.
std::optional<catalog::Level> level_of(std::string_view name) {
  if (name == "all") return catalog::newest_level;
  const auto level = std::ranges::find(catalog::levels, name, &catalog::LevelInfo::name);
  if (level != catalog::levels.end()) return level->level;
  const bool known = std::ranges::find(flags, name, &FeatureFlag::name) != flags.end() ||
                     std::ranges::count(needless_flags, name) != 0;
  return known ? std::optional(catalog::released_level) : std::nullopt;
}

}  // namespace

boost::asio::awaitable<Response> get_feature_flags(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  json::array rows;
  for (const FeatureFlag& flag : flags)
    rows.push_back(row(flag.name, true, "required", flag.description));
  for (const std::string_view name : needless_flags)
    rows.push_back(row(name, true, "required", "RabbitMQ's: there is nothing to enable"));
  for (const catalog::LevelInfo& level : catalog::levels)
    rows.push_back(
        row(level.name, catalog && catalog->allows(level.level), "stable", level.brings));
  co_return list_response(request, std::move(rows));
}

boost::asio::awaitable<Response> enable_feature_flag(Definitions& definitions, Request request) {
  const std::string name = request.at("name");
  const auto level = level_of(name);
  if (!level) co_return bad_request("there is no feature flag '" + name + "'");
  if (const auto catalog = definitions.catalog(); catalog && catalog->allows(*level))
    co_return Response{204, nullptr};
  Response response = co_await answer_change(definitions, catalog::RaiseLevel{*level});
  if (response.status == 201) response.status = 204;  // it makes nothing that has an address
  co_return response;
}

}  // namespace warren::http
