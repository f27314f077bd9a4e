#include "broker/migration/handover/shovel_survey.h"

#include <algorithm>
#include <boost/url/pct_string_view.hpp>
#include <set>
#include <string_view>
#include <utility>

#include "broker/shovel/definition.h"

namespace warren::migration {

namespace {

constexpr std::string_view shovel_label_prefix = "Shovel ";

struct ShovelListings {
  json::value parameters;
  json::value statuses;  // null for a RabbitMQ without the plugin rabbitmq_shovel_management
  std::vector<ListedConnection> connections;
  bool destination_has_statuses = false;
};

std::string consumed_queue_name(const json::value& value) {
  const std::string address = text_at(value, "src-address");
  if (address.empty()) return text_at(value, "src-queue");
  const std::string last = address.substr(address.rfind('/') + 1);
  // Only this form of address is percent-encoded.
  const auto encoded = boost::urls::make_pct_string_view(last);
  return address.starts_with("/queues/") && encoded ? encoded->decode() : last;
}

// The source's row for the queue that the shovel consumes, or null.
Outcome<json::value> consumed_queue(const Api& source, const SourceShovel& one) {
  if (!one.from.is_at_source || one.queue.empty()) return json::value();
  return get_if_present(source, fmt::format("queues/{}/{}?disable_stats=true",
                                            escaped(one.from.vhost), escaped(one.queue)));
}

bool has_source_exchange(const json::value& value) {
  const std::string address = text_at(value, "src-address");
  return member(value, "src-exchange").is_string() || address.starts_with("/exchange") ||
         address.starts_with("/topic/");
}

Outcome<> choose_stop_condition(const Api& source, SourceShovel& one) {
  const json::value& value = member(one.row, "value");
  const std::string address = text_at(value, "src-address");
  const bool reads_exchange = has_source_exchange(value);
  const Outcome<json::value> queue = reads_exchange ? json::value() : consumed_queue(source, one);
  if (!queue) return without_value(queue);
  const bool reads_stream =
      text_at(*queue, "type") == "stream" ||
      text_at(member(value, "src-queue-args"), "x-queue-type") == "stream" ||
      !member(member(value, "src-consumer-args"), "x-stream-offset").is_null();
  one.follows_publishers = one.from.moves && (reads_exchange || flag_at(*queue, "auto_delete"));
  const std::string ack_mode = text_at(value, "ack-mode");
  if (reads_stream || ack_mode == "no-ack" || ack_mode == "on-publish")
    one.condition = StopCondition::manual;
  else if (reads_exchange || one.follows_publishers)
    one.condition = one.from.is_at_source && address.empty() ? StopCondition::empty_queue
                                                             : StopCondition::manual;
  else if (!one.from.is_at_source)
    one.condition = StopCondition::remote_queue;
  return {};
}

// Whether the source has more clients with the shovel's name than its URIs explain. One of them may
// then be an alias or a load balancer of the source.
bool may_use_alias(const HandoverContext& context, const ShovelListings& listings,
                   const SourceShovel& one) {
  const auto is_suspect = [&](const UriTarget& end, const UriTarget& other) {
    const auto clients = std::ranges::count_if(listings.connections, [&](const auto& client) {
      return !client.is_internal && client.vhost == end.vhost &&
             client.label == std::string(shovel_label_prefix) + one.name;
    });
    return !end.is_at_source && context.vhosts.contains(end.vhost) &&
           clients > (other.is_at_source && other.has_host && other.vhost == end.vhost ? 1 : 0);
  };
  return is_suspect(one.from, one.to) || is_suspect(one.to, one.from);
}

std::string shovel_obstacle(const HandoverContext& context, const ShovelListings& listings,
                            const SourceShovel& one) {
  const json::value& value = member(one.row, "value");
  if (is_paused_parameter(one.row)) return "it is paused at the source";
  if (!listings.destination_has_statuses)
    return "the destination does not report whether shovels start. Enable its plugin "
           "rabbitmq_shovel_management, and run the command again";
  const auto definition = shovel::read_definition(value);
  if (!definition) return fmt::format("its settings are unusable ({})", definition.error());
  if (flag_at(value, "internal")) return "it belongs to a plugin of the source";
  if (definition->delete_after || definition->delete_after_queue_length ||
      definition->delete_after_duration)
    return "a successor would count its src-delete-after from zero. Run the command again when it "
           "has finished";
  for (const UriTarget* end : {&one.from, &one.to})
    if (!end->obstacle.empty()) return end->obstacle;
  if (may_use_alias(context, listings, one))
    return "a shovel of this name is a client of the source, so one of its URIs may be another "
           "name for the source. Move it yourself, and omit the login, host and port of such a URI";
  if (const json::value& offset = member(member(value, "src-consumer-args"), "x-stream-offset");
      !offset.is_null() && offset != "next" && offset != "last")
    return "a successor would read its stream again from its x-stream-offset. Move it yourself, "
           "with the offset at which it is to continue";
  const json::value status = shovel_status(listings.statuses, one.row);
  if (!listings.statuses.is_null() && !is_connected_shovel(status))
    return "it is not running at the source. Run the command again when it is, or delete it";
  // Only its own connection may inspect that queue, and a shovel whose deliveries are delayed looks
  // idle.
  if (!one.from.is_at_source && has_source_exchange(value) && text_at(value, "src-queue").empty())
    return "its private queue on another broker would be deleted with it, and this command cannot "
           "see whether it has a backlog. Start it at the destination (in Warren, with warrenctl "
           "resume_shovel), and delete it at the source when the other broker lists that queue as "
           "empty";
  return "";
}

Outcome<> examine_shovel(const HandoverContext& context, const ShovelListings& listings,
                         SourceShovel& one) {
  one.successor = one.row;
  if (one.from.moves) one.successor.at("value").at("src-uri") = one.from.successor;
  if (one.to.moves) one.successor.at("value").at("dest-uri") = one.to.successor;
  one.queue = consumed_queue_name(member(one.row, "value"));
  if (auto chosen = choose_stop_condition(context.source.api, one); !chosen) return chosen;
  one.obstacle = shovel_obstacle(context, listings, one);
  const json::value status = shovel_status(listings.statuses, one.row);
  one.is_running = listings.statuses.is_null() || is_connected_shovel(status);
  one.is_starting =
      !listings.statuses.is_null() && (status.is_null() || text_at(status, "state") == "starting");
  const auto there = get_if_present(context.destination.api, parameter_path(one.row));
  if (!there || there->is_null() || is_paused_parameter(*there)) return without_value(there);
  one.has_successor = has_same_settings(*there, one.successor);
  if (!one.obstacle.empty())
    one.obstacle += ". The destination has a shovel of this name too, which is not paused";
  else if (!one.has_successor)
    one.obstacle = "the destination has another shovel of this name. Delete one of the two";
  return {};
}

// A static shovel has no vhost of its own, and shows its URIs only while it runs.
void add_static_shovels(const HandoverContext& context, const ShovelListings& listings,
                        std::vector<SourceShovel>& shovels) {
  std::set<std::string> added, dynamic;
  const auto add = [&](const std::string& name, const UriTarget& to) {
    if (!added.insert(name).second) return;
    shovels.push_back({.title = fmt::format("static shovel '{}'", name),
                       .name = name,
                       .to = to,
                       .feeds_exchange = to.moves,
                       .is_own_client = true,
                       .obstacle = "it is defined in the source's advanced.config. Move it to the "
                                   "destination's file when the clients have switched"});
  };
  const bool moves_all = context.vhosts.size() >=
                         items_of(member(context.source.inventory.definitions, "vhosts")).size();
  for (const json::value& status : items_of(listings.statuses)) {
    if (text_at(status, "type") != "static") continue;
    const UriTarget from = UriTarget::of(context, member(status, "src_uri"), "/");
    const UriTarget to = UriTarget::of(context, member(status, "dest_uri"), "/");
    if (moves_all || from.moves || to.moves || from.vhost.empty() || to.vhost.empty())
      add(text_at(status, "name"), to);
  }
  if (!listings.statuses.is_null()) return;
  for (const json::value& row : items_of(listings.parameters))
    dynamic.insert(text_at(row, "name"));
  for (const ListedConnection& one : listings.connections) {
    if (!one.is_internal || !one.label.starts_with(shovel_label_prefix)) continue;
    const std::string name = one.label.substr(shovel_label_prefix.size());
    if (context.vhosts.contains(one.vhost) && !dynamic.contains(name))
      add(name, {.vhost = one.vhost, .moves = true});
  }
}

Outcome<ShovelListings> list_shovels(const HandoverContext& context) {
  auto parameters = get_if_present(context.source.api, "parameters/shovel");
  if (!parameters) return std::unexpected(parameters.error());
  auto statuses = get_if_present(context.source.api, "shovels");
  if (!statuses) return std::unexpected(statuses.error());
  auto connections = list_connections(context.source.api);
  if (!connections) return std::unexpected(connections.error());
  const auto there = get_if_present(context.destination.api, "shovels");
  if (!there) return std::unexpected(there.error());
  return ShovelListings{*std::move(parameters), *std::move(statuses), *std::move(connections),
                        !there->is_null()};
}

}  // namespace

Outcome<std::vector<SourceShovel>> survey_shovels(const HandoverContext& context) {
  const Outcome<ShovelListings> listings = list_shovels(context);
  if (!listings) return std::unexpected(listings.error());
  const auto moves_now = [&](const UriTarget& end) {
    return end.moves && context.vhosts.contains(end.vhost);
  };
  std::vector<SourceShovel> shovels;
  for (const json::value& row : items_of(listings->parameters)) {
    const json::value& value = member(row, "value");
    SourceShovel one{.title = parameter_title(row),
                     .name = text_at(row, "name"),
                     .from = UriTarget::of(context, member(value, "src-uri"), "/"),
                     .to = UriTarget::of(context, member(value, "dest-uri"), "/")};
    const bool is_paused = is_paused_parameter(row);
    one.feeds_exchange = !is_paused && one.to.moves && member(value, "dest-queue").is_null();
    one.is_own_client =
        !is_paused && ((one.from.moves && one.from.has_host) || (one.to.moves && one.to.has_host) ||
                       may_use_alias(context, *listings, one));
    if (context.vhosts.contains(text_at(row, "vhost"))) {
      one.row = row;
      if (auto done = examine_shovel(context, *listings, one); !done)
        return std::unexpected(done.error());
    } else if (!is_paused && (moves_now(one.from) || moves_now(one.to) || one.is_own_client)) {
      one.obstacle = "it uses a migrated vhost. Run the command for its own vhost too";
    } else {
      continue;
    }
    shovels.push_back(std::move(one));
  }
  add_static_shovels(context, *listings, shovels);
  return shovels;
}

// A cluster may also list the shovel's earlier run on another node.
json::value shovel_status(const json::value& statuses, const json::value& row) {
  json::value found;
  for (const json::value& status : items_of(statuses))
    if (member(status, "name") == member(row, "name") &&
        member(status, "vhost") == member(row, "vhost") && !is_connected_shovel(found))
      found = status;
  return found;
}

bool is_connected_shovel(const json::value& status) {
  const std::string state = text_at(status, "state");
  return state == "running" || state == "flow" || state == "blocked";
}

}  // namespace warren::migration
