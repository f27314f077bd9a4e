#include "broker/shovel/survey.h"

#include <algorithm>

namespace warren::shovel {

namespace {

// Names repeat: in containers many a cluster is called rabbit@rabbitmq.
Outcome<std::string> cluster_id(const Api& api, const json::value& overview) {
  const bool is_warren = text_at(overview, "product_name") == "Warren";
  const Outcome<Api::Answer> answer =
      api.ask("GET", is_warren ? "warren/status" : "global-parameters/internal_cluster_id");
  if (!answer) return std::unexpected(answer.error());
  const std::string id = text_at(answer->body, is_warren ? "cluster_id" : "value");
  return id.empty() ? text_at(overview, "cluster_name") : id;
}

}  // namespace

Outcome<Survey> Survey::of(const Api& api) {
  auto overview = api.get("overview");
  if (!overview) return std::unexpected(overview.error());
  auto definitions = api.get("definitions");
  if (!definitions) return std::unexpected(definitions.error());
  auto cluster = cluster_id(api, *overview);
  if (!cluster) return std::unexpected(cluster.error());
  return Survey{*std::move(cluster), *std::move(overview), *std::move(definitions)};
}

std::uint16_t Survey::amqp_port() const {
  for (const json::value& listener : items_of(member(overview, "listeners")))
    if (text_at(listener, "protocol") == "amqp" &&
        text_at(listener, "node") == text_at(overview, "node"))
      return static_cast<std::uint16_t>(count_at(listener, "port").value_or(0));
  return 0;
}

Outcome<bool> is_warren(const Api& destination) {
  const Outcome<Api::Answer> own = destination.ask("GET", "warren/status");
  if (!own) return std::unexpected(own.error());
  if (own->status == 404) return false;
  const json::value flags = destination.get("feature-flags").value_or(nullptr);
  const auto is_off = [](const json::value& flag) { return text_at(flag, "state") != "enabled"; };
  if (destination.get("shovels") && std::ranges::none_of(items_of(flags), is_off)) return true;
  return fault(
      "the destination is too old for a move: upgrade all its nodes, then run "
      "'warrenctl enable_feature_flag all'");
}

}  // namespace warren::shovel
