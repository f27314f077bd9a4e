#include "broker/migration/federation_handover.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <vector>

#include "broker/federation/upstream.h"
#include "broker/migration/definition_filter.h"

namespace warren::migration {

namespace {

using json_util::items_at;

bool policy_federates(const json::value& policy) {
  const json::object* definition = member(policy, "definition").if_object();
  return definition != nullptr && std::ranges::any_of(*definition, [](const auto& setting) {
           return setting.key().starts_with("federation-");
         });
}

std::string upstream_path(const json::value& row) {
  return fmt::format("parameters/{}/{}/{}", federation::upstream_component,
                     escaped(text_at(row, "vhost")), escaped(text_at(row, "name")));
}

std::string upstream_title(const json::value& row) {
  return fmt::format("federation upstream '{}' in vhost '{}'", text_at(row, "name"),
                     text_at(row, "vhost"));
}

std::string limits_path(const std::string& vhost) {
  return fmt::format("parameters/vhost-limits/{}/limits", escaped(vhost));
}

Outcome<> store_upstream(const Api& api, const json::value& row, const json::object& changes = {}) {
  json::object value = row.at("value").as_object();
  for (const auto& [key, changed] : changes)
    value[key] = changed;
  return api.put(upstream_path(row), json::object{{"value", std::move(value)}});
}

// Null if the resource does not exist.
Outcome<json::value> get_if_present(const Api& api, const std::string& path) {
  Outcome<Api::Response> response = api.request("GET", path);
  if (!response) return std::unexpected(response.error());
  if (response->status == 404) return json::value();
  if (response->status >= 300) return std::unexpected(api.error_of(path, *response));
  return std::move(response->body);
}

// Null for a RabbitMQ without the plugin rabbitmq_federation_management.
Outcome<json::value> list_links(const Api& api, const std::string& vhost) {
  return get_if_present(api, "federation-links/" + escaped(vhost));
}

bool is_exchange_link(const json::value& link) {
  return text_at(link, "type") == "exchange";
}

bool is_connected_link(const json::value& link) {
  return text_at(link, "status") == "running" || text_at(link, "status") == "blocked";
}

// Each of RabbitMQ's links and shovels has a connection without a user to its own broker.
Outcome<std::vector<std::string>> list_plugin_connections(const Api& api,
                                                          const std::string& vhost) {
  const Outcome<json::value> rows = api.get("connections?disable_stats=true");
  if (!rows) return std::unexpected(rows.error());
  std::vector<std::string> names;
  for (const json::value& row : items_of(*rows))
    if (text_at(row, "vhost") == vhost && text_at(row, "user") == "none" &&
        text_at(row, "name").starts_with('<'))
      names.push_back(text_at(row, "name"));
  return names;
}

// RabbitMQ lists a new connection a moment late, so one empty listing is not enough.
// REQUIRES: the vhost accepts no new connections.
Outcome<> disconnect_rabbitmq_links(const Api& api, const std::string& vhost,
                                    std::chrono::milliseconds poll_interval) {
  constexpr int quiet_rounds = 3, max_rounds = 100;
  for (int round = 0, quiet = 0; round < max_rounds; ++round) {
    const auto names = list_plugin_connections(api, vhost);
    if (!names) return without_value(names);
    for (const std::string& name : *names)
      if (auto closed = api.remove(fmt::format("connections/{}?disable_stats=true", escaped(name)));
          !closed)
        return closed;
    const Outcome<json::value> links = list_links(api, vhost);
    if (!links) return without_value(links);
    const bool is_running = std::ranges::any_of(items_of(*links), [](const json::value& link) {
      return is_exchange_link(link) && is_connected_link(link);
    });
    quiet = names->empty() && !is_running ? quiet + 1 : 0;
    if (quiet == quiet_rounds) return {};
    std::this_thread::sleep_for(poll_interval);
  }
  return fault(
      "the source's federation links in vhost '{}' do not disconnect, so they were left in place: "
      "run the command again",
      vhost);
}

// Why the destination must not start the upstream's links. Empty if it may.
std::string upstream_obstacle(const json::value& row, const json::value& links,
                              bool has_plugin_connections, bool to_rabbitmq) {
  json::value value = member(row, "value");
  if (flag_at(value, federation::paused_key) ||
      (to_rabbitmq && federation::has_paused_links(value)))
    return "it is paused at the source";
  if (value.is_object()) value.get_object()[federation::local_access_key] = true;
  if (std::string error = federation::read_upstream(text_at(row, "name"), value).error;
      !error.empty() && (!to_rabbitmq || !value.is_object()))
    return error;
  bool has_links = links.is_null(), is_used = links.is_null() && has_plugin_connections;
  for (const json::value& link : items_of(links))
    if (text_at(link, "upstream") == text_at(row, "name")) {
      has_links = true;
      is_used |= is_connected_link(link);
    }
  if (is_used || !has_links) return "";
  return "none of its links is running at the source. Run the command again when one is";
}

}  // namespace

Outcome<bool> FederationHandover::recover() {
  bool restored = false;
  for (const json::value& vhost : items_at(source_.inventory.definitions, "vhosts")) {
    const json::value planned = checkpoint_.handover(text_at(vhost, "name"));
    if (!flag_at(planned, "limits_connections")) continue;
    if (auto done = restore_limits(text_at(vhost, "name"), planned); !done)
      return std::unexpected(done.error());
    restored = true;
  }
  return restored;
}

void FederationHandover::take_upstreams(json::object& definitions) {
  for (auto& [vhost, policies] : policies_)
    policies.clear();
  for (const json::value& policy : items_at(definitions, "policies"))
    if (policy_federates(policy)) policies_[text_at(policy, "vhost")].push_back(policy);
  json::array& parameters = definitions.at("parameters").get_array();
  const auto is_taken = [this](const json::value& row) {
    return text_at(row, "component") == federation::upstream_component &&
           policies_.contains(text_at(row, "vhost"));
  };
  taken_.clear();
  for (const json::value& row : parameters)
    if (is_taken(row)) taken_.insert(upstream_title(row));
  parameters.erase(std::remove_if(parameters.begin(), parameters.end(), is_taken),
                   parameters.end());
}

Outcome<> FederationHandover::run(const std::string& vhost) {
  json::value planned = checkpoint_.handover(vhost);
  if (!planned.is_object()) {
    if (!policies_.contains(vhost)) return {};
    const Outcome<json::object> fresh = plan(vhost);
    if (!fresh || items_at(*fresh, "upstreams").empty()) return without_value(fresh);
    planned = *fresh;
    // From here on, the checkpoint may have the only copy of the upstreams.
    if (auto saved = checkpoint_.set_handover(vhost, planned); !saved) return saved;
  }
  Outcome<> done = stop_at_source(vhost, planned.get_object());
  if (done) done = start_at_destination(vhost, planned.get_object());
  return done ? checkpoint_.set_handover(vhost, nullptr) : done;
}

std::vector<std::string> FederationHandover::late_upstreams() const {
  std::vector<std::string> texts;
  for (const std::string& title : taken_)
    if (!seen_.contains(title))
      texts.push_back(fmt::format("the links of {} have not moved: run the command again", title));
  return texts;
}

Outcome<json::object> FederationHandover::plan(const std::string& vhost) {
  const Outcome<json::value> parameters = source_.api.get("parameters");
  if (!parameters) return std::unexpected(parameters.error());
  const Outcome<json::value> links = list_links(source_.api, vhost);
  if (!links) return std::unexpected(links.error());
  const auto connections = list_plugin_connections(source_.api, vhost);
  if (!connections) return std::unexpected(connections.error());
  const bool has_exchange_links =
      links->is_null()
          ? std::ranges::any_of(policies_[vhost],
                                [](const json::value& policy) {
                                  return !text_at(policy, "apply-to").ends_with("queues");
                                })
          : std::ranges::any_of(items_of(*links), is_exchange_link);
  json::object planned{
      {"has_exchange_links", has_exchange_links},
      {"limits_connections", has_exchange_links && source_.inventory.is_rabbitmq()}};
  json::array upstreams;
  for (const json::value& row : items_of(*parameters)) {
    if (text_at(row, "vhost") != vhost) continue;
    if (text_at(row, "component") == "vhost-limits") planned["limits"] = member(row, "value");
    if (text_at(row, "component") != federation::upstream_component) continue;
    seen_.insert(upstream_title(row));
    const std::string why =
        upstream_obstacle(row, *links, !connections->empty(), destination_.inventory.is_rabbitmq());
    if (why.empty())
      upstreams.push_back(row);
    else if (auto left = leave_at_source(row, why); !left)
      return std::unexpected(left.error());
  }
  if (upstreams.empty()) return planned;
  planned["upstreams"] = upstreams;
  const Outcome<std::string> why = find_obstacle(vhost, planned);
  if (!why) return std::unexpected(why.error());
  if (why->empty()) return planned;
  for (const json::value& row : upstreams)
    if (auto left = leave_at_source(row, *why); !left) return std::unexpected(left.error());
  return json::object();
}

// Returns why the destination cannot take over any link of the vhost, or an empty string.
Outcome<std::string> FederationHandover::find_obstacle(const std::string& vhost,
                                                       const json::object& planned) {
  for (const json::value& policy : policies_[vhost]) {
    const auto there = get_if_present(
        destination_.api,
        fmt::format("policies/{}/{}", escaped(vhost), escaped(text_at(policy, "name"))));
    if (!there) return std::unexpected(there.error());
    if (!policy_federates(*there))
      return fmt::format(
          "{} does not federate at the destination. Set it there, and run the command again",
          title_of("policies", policy));
  }
  const std::string name = text_at(source_.inventory.overview, "cluster_name");
  const Outcome<json::value> own_name = destination_.api.get("cluster-name");
  if (!own_name) return std::unexpected(own_name.error());
  if (!flag_at(planned, "has_exchange_links") || text_at(*own_name, "name") == name) return "";
  const Outcome<json::value> links = get_if_present(destination_.api, "federation-links");
  if (!links) return std::unexpected(links.error());
  const auto would_lose_backlog = [&](const json::value& link) {
    return is_exchange_link(link) &&
           (text_at(link, "vhost") != vhost || text_at(link, "status") != "paused");
  };
  if (std::ranges::none_of(items_of(*links), would_lose_backlog)) return "";
  return fmt::format(
      "to take over the backlog, the destination needs the cluster name '{}', but its own exchange "
      "links would then lose theirs. When they have none, run 'warrenctl set_cluster_name', and "
      "then this command again",
      name);
}

// A Warren gets a paused copy. An upstream that the destination has already is not changed.
Outcome<> FederationHandover::leave_at_source(const json::value& upstream, const std::string& why) {
  const Outcome<json::value> there = get_if_present(destination_.api, upstream_path(upstream));
  if (!there) return without_value(there);
  const bool is_paused = flag_at(member(upstream, "value"), federation::paused_key);
  const bool is_copied =
      there->is_object() ||
      (!destination_.inventory.is_rabbitmq() && member(upstream, "value").is_object() &&
       store_upstream(destination_.api, upstream, {{federation::paused_key, true}}));
  if (!is_paused || !is_copied)
    reporter_.report_omission(
        fmt::format("the links of {} have not moved: {}", upstream_title(upstream), why));
  return {};
}

// When one of RabbitMQ's exchange links is stopped, or its upstream is changed in any way, it
// deletes its upstream queue. Only a link that is not connected cannot. So the links are
// disconnected, and a connection limit keeps them from reconnecting until they are removed.
Outcome<> FederationHandover::stop_at_source(const std::string& vhost,
                                             const json::object& planned) {
  const bool limits = flag_at(planned, "limits_connections");
  Outcome<> done;
  if (limits) {
    reporter_.inform(fmt::format(
        "Stopping the source's federation links in vhost '{}', which has a max-connections of 0 "
        "for a moment ...",
        vhost));
    done = source_.api.put(fmt::format("vhost-limits/{}/max-connections", escaped(vhost)),
                           json::object{{"value", 0}});
    if (done) done = disconnect_rabbitmq_links(source_.api, vhost, poll_interval_);
  }
  for (const json::value& row : items_at(planned, "upstreams"))
    if (done)
      done = source_.inventory.is_rabbitmq() ? source_.api.remove(upstream_path(row))
                                             : store_upstream(source_.api, row,
                                                              {{federation::paused_key, true},
                                                               {"resource-cleanup-mode", "never"}});
  const Outcome<> restored = limits ? restore_limits(vhost, planned) : Outcome<>();
  return restored ? done : restored;
}

Outcome<> FederationHandover::restore_limits(const std::string& vhost,
                                             const json::value& planned) const {
  const json::value& limits = member(planned, "limits");
  const Outcome<> done = limits.is_null()
                             ? source_.api.remove(limits_path(vhost))
                             : source_.api.put(limits_path(vhost), json::object{{"value", limits}});
  if (done) return done;
  return fault(
      "vhost '{}' at the source may still have a max-connections of 0. Run the command again, or "
      "restore the limit yourself: {}",
      vhost, done.error());
}

// The name of an exchange link's upstream queue contains the name of the link's cluster.
Outcome<> FederationHandover::start_at_destination(const std::string& vhost,
                                                   const json::object& planned) {
  const std::string name = text_at(source_.inventory.overview, "cluster_name");
  const Outcome<json::value> own_name = destination_.api.get("cluster-name");
  if (!own_name) return without_value(own_name);
  if (flag_at(planned, "has_exchange_links") && text_at(*own_name, "name") != name) {
    if (auto named = destination_.api.put("cluster-name", json::object{{"name", name}}); !named)
      return named;
    reporter_.inform(fmt::format(
        "The destination's cluster name is now '{}', because upstream queues are named after it.",
        name));
  }
  for (const json::value& row : items_at(planned, "upstreams")) {
    if (auto stored = store_upstream(destination_.api, row); !stored) return stored;
    seen_.insert(upstream_title(row));
  }
  reporter_.inform(
      fmt::format("The federation links of vhost '{}' have moved to the destination.", vhost));
  return {};
}

}  // namespace warren::migration
