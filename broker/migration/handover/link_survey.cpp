#include "broker/migration/handover/link_survey.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/federation/upstream.h"
#include "broker/migration/definition_filter.h"
#include "broker/migration/handover/link_stop.h"
#include "broker/migration/handover/uri_target.h"

namespace warren::migration {

namespace {

UriTarget target_of_upstream(const HandoverContext& context, const json::value& row) {
  return UriTarget::of(context, member(member(row, "value"), "uri"), text_at(row, "vhost"));
}

// Why the destination must not start the upstream's links. Empty if it may. `links` is null for a
// RabbitMQ without the plugin rabbitmq_federation_management.
Outcome<std::string> upstream_obstacle(const HandoverContext& context, const json::value& row,
                                       const json::value& links, bool has_plugin_connections) {
  const bool to_rabbitmq = context.destination.inventory.is_rabbitmq();
  json::value value = member(row, "value");
  if (is_paused_parameter(row) || (to_rabbitmq && federation::has_paused_links(value)))
    return "it is paused at the source";
  if (value.is_object()) value.get_object()[federation::local_access_key] = true;
  if (std::string error = federation::read_upstream(text_at(row, "name"), value).error;
      !error.empty() && (!to_rabbitmq || !value.is_object()))
    return error;
  if (std::string why = target_of_upstream(context, row).obstacle; !why.empty()) return why;
  const Outcome<json::value> there = get_if_present(context.destination.api, parameter_path(row));
  if (!there) return std::unexpected(there.error());
  if (there->is_object() && !is_paused_parameter(*there) &&
      !has_same_settings(*there, upstream_successor(context, row)))
    return "the destination has another upstream of this name. Pause or delete that one, and run "
           "the command again";
  bool has_links = links.is_null(), is_used = links.is_null() && has_plugin_connections;
  for (const json::value& link : items_of(links))
    if (text_at(link, "upstream") == text_at(row, "name")) {
      has_links = true;
      is_used |= is_connected_link(link);
    }
  if (is_used || !has_links) return "";
  return "none of its links is running at the source. Run the command again when one is";
}

// Other brokers name every upstream queue after their cluster.
Outcome<bool> inherits_queue_names(const HandoverSide& destination) {
  if (destination.inventory.is_rabbitmq()) return false;
  const Outcome<json::value> flags = get_if_present(destination.api, "feature-flags");
  if (!flags) return std::unexpected(flags.error());
  return std::ranges::any_of(
      items_of(*flags), [](const json::value& flag) { return text_at(flag, "name") == "level_6"; });
}

json::object inherited_link(const json::value& link, const std::string& cluster_name) {
  const std::string known_as = text_at(link, "known_as");
  return {{"exchange", text_at(link, "exchange")},
          {"upstream_exchange", text_at(link, "upstream_exchange")},
          {"known_as", known_as.empty() ? cluster_name : known_as}};
}

// Sets the name that the destination needs. Returns why it cannot get that, or an empty string.
Outcome<std::string> choose_cluster_name(const HandoverContext& context, const std::string& vhost,
                                         const json::value& links_there, LinkSurvey& survey) {
  const Outcome<bool> inherits = inherits_queue_names(context.destination);
  if (!inherits) return std::unexpected(inherits.error());
  if (*inherits) return "";
  std::set<std::string> names;
  for (const auto& [upstream, links] : std::exchange(survey.inherited, {}))
    for (const json::value& link : items_of(links))
      names.insert(text_at(link, "known_as"));
  if (names.size() > 1)
    return fmt::format(
        "its upstream queues are named after both '{}' and '{}', but the destination can use only "
        "one name. Let their backlog drain, and move the upstreams yourself",
        *names.begin(), *names.rbegin());
  if (!names.empty()) survey.cluster_name = *names.begin();
  const Outcome<json::value> own_name = context.destination.api.get("cluster-name");
  if (!own_name) return std::unexpected(own_name.error());
  const auto would_lose_backlog = [&](const json::value& link) {
    return is_exchange_link(link) &&
           (text_at(link, "vhost") != vhost || text_at(link, "status") != "paused");
  };
  if (text_at(*own_name, "name") == survey.cluster_name ||
      std::ranges::none_of(items_of(links_there), would_lose_backlog))
    return "";
  return fmt::format(
      "to take over the backlog, the destination needs the cluster name '{}', but its own exchange "
      "links would then lose theirs. When they have none, run 'warrenctl set_cluster_name', and "
      "then this command again",
      survey.cluster_name);
}

// Why the destination cannot take over any link of the vhost. Empty if it can.
Outcome<std::string> vhost_obstacle(const HandoverContext& context, const std::string& vhost,
                                    const json::array& needed_policies, LinkSurvey& survey) {
  const Api& api = context.destination.api;
  const Outcome<json::value> links = get_if_present(api, "federation-links");
  if (!links) return std::unexpected(links.error());
  if (links->is_null())
    return "the destination does not report whether links start. Enable its plugin "
           "rabbitmq_federation_management, and run the command again";
  for (const json::value& policy : needed_policies) {
    const auto there = get_if_present(
        api, fmt::format("policies/{}/{}", escaped(vhost), escaped(text_at(policy, "name"))));
    if (!there) return std::unexpected(there.error());
    if (!policy_federates(*there))
      return fmt::format(
          "{} does not federate at the destination. Set it there, and run the command again",
          title_of("policies", policy));
  }
  if (!survey.has_exchange_links) return "";
  return choose_cluster_name(context, vhost, *links, survey);
}

}  // namespace

bool policy_federates(const json::value& policy) {
  const json::object* definition = member(policy, "definition").if_object();
  return definition != nullptr && std::ranges::any_of(*definition, [](const auto& setting) {
           return setting.key().starts_with("federation-");
         });
}

json::value upstream_successor(const HandoverContext& context, json::value row) {
  if (UriTarget target = target_of_upstream(context, row); target.moves)
    row.at("value").at("uri") = std::move(target.successor);
  return row;
}

Outcome<LinkSurvey> LinkSurvey::of(const HandoverContext& context, const std::string& vhost,
                                   const json::array& policies, bool is_imported) {
  const Api& api = context.source.api;
  const Outcome<json::value> parameters = get_if_present(api, "parameters");
  if (!parameters) return std::unexpected(parameters.error());
  const Outcome<json::value> links = get_if_present(api, "federation-links/" + escaped(vhost));
  if (!links) return std::unexpected(links.error());
  const auto connections =
      links->is_null() ? list_connections(api) : std::vector<ListedConnection>();
  if (!connections) return std::unexpected(connections.error());
  const bool has_plugin_connections = std::ranges::any_of(*connections, [&](const auto& one) {
    return one.is_internal && one.vhost == vhost && !one.label.starts_with("Shovel");
  });
  LinkSurvey survey{.cluster_name = text_at(context.source.inventory.overview, "cluster_name")};
  survey.has_exchange_links =
      links->is_null() && std::ranges::any_of(policies, [](const json::value& policy) {
        return !text_at(policy, "apply-to").ends_with("queues");
      });
  for (const json::value& row : items_of(*parameters)) {
    if (text_at(row, "vhost") != vhost ||
        text_at(row, "component") != federation::upstream_component)
      continue;
    const auto why = upstream_obstacle(context, row, *links, has_plugin_connections);
    if (!why) return std::unexpected(why.error());
    if (!why->empty()) {
      survey.left.push_back({row, *why});
      continue;
    }
    survey.upstreams.push_back(row);
    for (const json::value& link : items_of(*links)) {
      if (text_at(link, "upstream") != text_at(row, "name")) continue;
      survey.has_exchange_links |= is_exchange_link(link);
      if (is_exchange_link(link))
        survey.inherited.emplace(text_at(row, "name"), json::array())
            .first->value()
            .get_array()
            .push_back(inherited_link(link, survey.cluster_name));
      if (is_connected_link(link)) survey.links.push_back(link);
    }
  }
  if (survey.has_exchange_links && links->is_null())
    survey.leave_all(
        "the source does not show whether a link is connected, and stopping a connected link would "
        "delete its backlog. Enable its plugin rabbitmq_federation_management, and run the command "
        "again");
  if (survey.upstreams.empty()) return survey;
  const Outcome<std::string> why =
      vhost_obstacle(context, vhost, is_imported ? policies : json::array(), survey);
  if (!why) return std::unexpected(why.error());
  if (!why->empty()) survey.leave_all(*why);
  return survey;
}

void LinkSurvey::leave_all(const std::string& reason) {
  for (const json::value& row : upstreams)
    left.push_back({row, reason});
  upstreams.clear();
}

}  // namespace warren::migration
