#include "broker/migration/handover/context.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "broker/federation/upstream.h"
#include "broker/shovel/definition.h"

namespace warren::migration {

namespace {

// Erlang encodes an empty object as an empty array.
json::object comparable_settings(const json::value& row) {
  json::object settings;
  if (const json::object* all = member(row, "value").if_object())
    for (const auto& [key, value] : *all)
      if (key != shovel::paused_key && value != json::array() && value != json::object())
        settings[key] = value;
  return settings;
}

}  // namespace

bool HandoverContext::pause() const {
  std::this_thread::sleep_for(poll_interval);
  return reporter.keep_going();
}

Outcome<StartProblems> HandoverContext::await_start(
    const std::function<Outcome<StartProblems>()>& look) const {
  // 12 s of failures allow for three attempts at the default reconnect-delay. The total is 1 min.
  constexpr int steady_polls = 3, max_failed_polls = 48, max_polls = 240;
  const auto has_failed = [](const auto& problem) { return problem.second.has_failed; };
  for (int polls = 1, steady = 0, failed = 0;; ++polls) {
    Outcome<StartProblems> problems = look();
    if (!problems) return problems;
    steady = problems->empty() ? steady + 1 : 0;
    failed += !problems->empty() && std::ranges::all_of(*problems, has_failed) ? 1 : 0;
    if (steady == steady_polls || failed == max_failed_polls || (polls >= max_polls && steady == 0))
      return problems;
    pause();
  }
}

Outcome<bool> HandoverContext::copy_paused(const json::value& row) const {
  const Outcome<json::value> there = get_if_present(destination.api, parameter_path(row));
  if (!there) return std::unexpected(there.error());
  if (there->is_object() || destination.inventory.is_rabbitmq()) return there->is_object();
  const auto refusal = store_parameter(destination.api, row, {{shovel::paused_key, true}});
  if (!refusal) return std::unexpected(refusal.error());
  return refusal->empty();
}

Outcome<json::value> get_if_present(const Api& api, const std::string& path) {
  Outcome<Api::Response> response = api.request("GET", path);
  if (!response) return std::unexpected(response.error());
  if (response->status == 404) return json::value();
  if (response->status >= 300) return std::unexpected(api.error_of(path, *response));
  return std::move(response->body);
}

std::string parameter_path(const json::value& row) {
  return fmt::format("parameters/{}/{}/{}", text_at(row, "component"),
                     escaped(text_at(row, "vhost")), escaped(text_at(row, "name")));
}

std::string parameter_title(const json::value& row) {
  std::string kind = text_at(row, "component");
  std::ranges::replace(kind, '-', ' ');
  return fmt::format("{} '{}' in vhost '{}'", kind, text_at(row, "name"), text_at(row, "vhost"));
}

bool is_paused_parameter(const json::value& row) {
  return flag_at(member(row, "value"), shovel::paused_key);
}

Outcome<std::string> store_parameter(const Api& api, const json::value& row,
                                     const json::object& changes) {
  if (!member(row, "value").is_object()) return "its value is not an object";
  json::object value = member(row, "value").get_object();
  // RabbitMQ refuses this key.
  if (member(value, shovel::paused_key) == json::value(false)) value.erase(shovel::paused_key);
  for (const auto& [key, changed] : changes)
    value[key] = changed;
  json::object body{{"value", std::move(value)}};
  if (const json::value& links = member(row, federation::inherited_links_member); !links.is_null())
    body[federation::inherited_links_member] = links;
  const Outcome<Api::Response> response = api.request("PUT", parameter_path(row), body);
  if (!response) return std::unexpected(response.error());
  if (response->status < 300) return "";
  std::string error = api.error_of(parameter_path(row), *response);
  if (response->status == 400) return error;
  return std::unexpected(std::move(error));
}

bool has_same_settings(const json::value& row, const json::value& other_row) {
  return comparable_settings(row) == comparable_settings(other_row);
}

// Only RabbitMQ's listing without statistics is current, and only the other one has the labels.
Outcome<std::vector<ListedConnection>> list_connections(const Api& api) {
  const Outcome<json::value> labelled = api.get("connections?columns=name,client_properties");
  if (!labelled) return std::unexpected(labelled.error());
  const Outcome<json::value> current = api.get("connections?columns=name,vhost&disable_stats=true");
  if (!current) return std::unexpected(current.error());
  std::map<std::string, std::string> labels;
  for (const json::value& row : items_of(*labelled))
    labels[text_at(row, "name")] = text_at(member(row, "client_properties"), "connection_name");
  std::vector<ListedConnection> connections;
  for (const json::value& row : items_of(*current)) {
    const std::string name = text_at(row, "name");
    connections.push_back({name, text_at(row, "vhost"), labels[name],
                           name.starts_with('<') || name.contains("in-process:")});
  }
  return connections;
}

}  // namespace warren::migration
