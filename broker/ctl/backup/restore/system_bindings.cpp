#include "broker/ctl/backup/restore/system_bindings.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;

constexpr std::string_view event_exchange_name = "amq.rabbitmq.event";
constexpr std::string_view log_exchange_name = "amq.rabbitmq.log";

bool binds_exchange(const json::value& binding, std::string_view exchange) {
  return json_util::text_at(binding, "source") == exchange ||
         (json_util::text_at(binding, "destination_type") == "exchange" &&
          json_util::text_at(binding, "destination") == exchange);
}

// Returns the name of a system exchange that the binding needs and the target lacks, if any.
Checked<std::string> missing_exchange(const Options& options, const json::value& binding) {
  for (const std::string_view exchange : {event_exchange_name, log_exchange_name}) {
    if (!binds_exchange(binding, exchange)) continue;
    const std::string path =
        path_of("exchanges", {json_util::text_at(binding, "vhost"), std::string(exchange)});
    const auto found = call_node(options, {"GET", path + "?disable_stats=true", ""});
    if (found) continue;
    if (found.error().code != code_not_found) return std::unexpected(found.error());
    return std::string(exchange);
  }
  return std::string();
}

}  // namespace

bool needs_event_exchange(const json::value& binding) {
  return binds_exchange(binding, event_exchange_name);
}

bool needs_system_exchange(const json::value& binding) {
  return needs_event_exchange(binding) || binds_exchange(binding, log_exchange_name);
}

Checked<> enable_event_exchange(const Options& options) {
  const auto enabled = call_node(options, {"PUT", "/api/warren/event-exchange", ""});
  // It is refused if the target's settings name a vhost that does not exist. The bindings are then
  // reported as unusable.
  if (!enabled && enabled.error().code != exit_data) return std::unexpected(enabled.error());
  return {};
}

Checked<std::vector<std::string>> remove_unusable_bindings(const Options& options,
                                                           json::array& bindings) {
  std::vector<std::string> removed;
  json::array usable;
  for (json::value& binding : bindings) {
    const Checked<std::string> missing = missing_exchange(options, binding);
    if (!missing) return std::unexpected(missing.error());
    if (missing->empty())
      usable.push_back(std::move(binding));
    else
      removed.push_back(fmt::format(
          "the binding from '{}' to '{}' with key '{}' was not restored, because virtual host '{}' "
          "has no exchange '{}': enable that exchange, and add the binding",
          json_util::text_at(binding, "source"), json_util::text_at(binding, "destination"),
          json_util::text_at(binding, "routing_key"), json_util::text_at(binding, "vhost"),
          *missing));
  }
  bindings = std::move(usable);
  return removed;
}

}  // namespace warren::ctl::backup
