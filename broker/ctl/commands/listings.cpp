#include "broker/ctl/commands/listings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/ctl/commands/connection_listings.h"
#include "broker/ctl/commands/stream_listings.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

bool is_online(const json::value& queue) {
  const std::string state = display_text(queue, "state");
  return state != "down" && state != "minority" && state != "stopped";
}

// A queue is online if its leader answers, and local if this node leads it.
void choose_queues(const Options& options, Listing& listing) {
  const std::string node = options.has("--local") ? node_name(options) : "";
  // The short rows, which are cheaper for the node, lack these columns.
  const std::string named = fmt::format(",{},", fmt::join(options.arguments, ","));
  const bool needs_ledgers = std::ranges::any_of(listing.columns, [&](const Column& column) {
    return column.field.starts_with("ledger.") && named.contains(fmt::format(",{},", column.name));
  });
  if (named.contains("exclusive_consumer_tag"))
    listing.path = needs_ledgers ? "/api/queues/detailed?ledger=true" : "/api/queues/detailed";
  else if (needs_ledgers)
    listing.path = "/api/queues/{vhost}?ledger=true";
  listing.keeps = [&options, node](const json::value& row) {
    const bool online = options.has("--online"), offline = options.has("--offline");
    return display_text(row, "vhost") == options.vhost &&
           (node.empty() || display_text(row, "node") == node) &&
           (online == offline || is_online(row) == online);
  };
}

std::vector<Column> with_ledger_columns(std::vector<Column> columns) {
  for (const std::string_view field :
       {"ledger.opening", "ledger.received", "ledger.present", "ledger.acknowledged",
        "ledger.removed", "ledger.dead_lettered", "ledger.refused", "ledger.duplicates",
        "ledger.dead_letters_lost", "ledger.dead_letters_purged"})
    columns.push_back({field.substr(field.find('.') + 1), field});
  return columns;
}

Listing list_queues() {
  std::vector<Column> columns{{"name"},
                              {"durable"},
                              {"auto_delete"},
                              {"arguments"},
                              {"policy"},
                              {"operator_policy"},
                              {"effective_policy_definition"},
                              {"pid", "node"},
                              {"owner_pid", "owner_pid_details.name"},
                              {"exclusive"},
                              {"messages_ready"},
                              {"messages_unacknowledged"},
                              {"messages"},
                              {"messages_delayed"},
                              {"messages_dlx"},
                              {"message_bytes"},
                              {"consumers"},
                              {"state"},
                              {"type"},
                              {"leader"},
                              {"members"},
                              {"online"},
                              {"notice", "warren_notice"},
                              {"group", "warren_group"},
                              {"paused", "warren_paused"},
                              {"paused_by", "warren_paused_by"},
                              {"paused_at", "warren_paused_at"},
                              {"exclusive_consumer_pid"},
                              {"exclusive_consumer_tag"},
                              {"messages_ready_ram"},
                              {"messages_unacknowledged_ram"},
                              {"messages_ram"},
                              {"messages_persistent"},
                              {"message_bytes_ready"},
                              {"message_bytes_unacknowledged"},
                              {"message_bytes_delayed"},
                              {"message_bytes_ram"},
                              {"message_bytes_persistent"},
                              {"head_message_timestamp"},
                              {"oldest_ready_age_seconds"},
                              {"oldest_unacknowledged_age_seconds"},
                              {"first_offset"},
                              {"last_offset"},
                              {"max_offset_lag"},
                              {"disk_reads"},
                              {"disk_writes"},
                              {"consumer_utilisation"},
                              {"consumer_capacity"},
                              {"memory"},
                              // Columns of mirrored queues, which scripts for RabbitMQ 3 request.
                              {"slave_pids"},
                              {"synchronised_slave_pids"},
                              {"mirror_pids"},
                              {"synchronised_mirror_pids"}};
  return {"list_queues",
          {"Lists the queues of a virtual host", "-p shop name messages consumers"},
          "Listing queues for vhost {vhost} ...",
          "/api/queues/{vhost}",
          {"name", "messages"},
          with_ledger_columns(std::move(columns)),
          "[-p VHOST] [--online] [--offline] [--local] [COLUMN...]",
          choose_queues,
          true};
}

Listing list_unresponsive_queues() {
  Listing listing = list_queues();
  listing.name = "list_unresponsive_queues";
  listing.help = {"Lists the queues whose leader is unavailable", "-p shop"};
  listing.heading = "Listing unresponsive queues for vhost {vhost} ...";
  listing.defaults = {"name"};
  listing.usage = "[-p VHOST] [--local] [--queue-timeout N] [COLUMN...]";
  listing.adapt = nullptr;
  listing.shows_timeout = false;
  listing.keeps = [](const auto& row) { return !is_online(row); };
  return listing;
}

Listing list_exchanges() {
  return {
      "list_exchanges",
      {"Lists the exchanges of a virtual host", "-p shop name type durable"},
      "Listing exchanges for vhost {vhost} ...",
      "/api/exchanges/{vhost}",
      {"name", "type"},
      {{"name"}, {"type"}, {"durable"}, {"auto_delete"}, {"internal"}, {"arguments"}, {"policy"}}};
}

Listing list_bindings() {
  return {"list_bindings",
          {"Lists the bindings of a virtual host", "-p shop"},
          "Listing bindings for vhost {vhost}...",
          "/api/bindings/{vhost}",
          {"source_name", "source_kind", "destination_name", "destination_kind", "routing_key",
           "arguments"},
          {{"source_name", "source"},
           {"source_kind", "=exchange"},
           {"destination_name", "destination"},
           {"destination_kind", "destination_type"},
           {"vhost"},
           {"routing_key"},
           {"arguments"}}};
}

Listing list_channels() {
  return {"list_channels",
          {"Lists the AMQP channels", "name messages_unacknowledged"},
          "Listing channels ...",
          "/api/channels",
          {"pid", "user", "consumer_count", "messages_unacknowledged"},
          {{"pid", "name"},
           {"name"},
           {"connection", "connection_details.name"},
           {"number"},
           {"node"},
           {"user"},
           {"vhost"},
           {"transactional"},
           {"confirm"},
           {"state"},
           {"consumer_count"},
           {"messages_unacknowledged"},
           {"messages_uncommitted"},
           {"acks_uncommitted"},
           {"messages_unconfirmed"},
           {"prefetch_count"},
           {"global_prefetch_count"}}};
}

Listing list_consumers() {
  return {"list_consumers",
          {"Lists the consumers of a virtual host", "-p shop queue_name consumer_tag"},
          "Listing consumers in vhost {vhost} ...",
          "/api/consumers/{vhost}",
          {"queue_name", "channel_pid", "consumer_tag", "ack_required", "prefetch_count", "active",
           "arguments"},
          {{"queue_name", "queue.name"},
           {"channel_pid", "channel_details.name"},
           {"consumer_tag"},
           {"ack_required"},
           {"prefetch_count"},
           {"active"},
           {"activity_status"},
           {"arguments"},
           {"client_name"},
           {"messages_unacknowledged"},
           {"held_seconds"},
           {"deliver_rate"},
           {"ack_rate"},
           {"capacity"},
           {"offset"},
           {"offset_lag"}}};
}

Listing list_vhosts() {
  return {"list_vhosts",
          {"Lists the virtual hosts", "name description"},
          "Listing vhosts ...",
          "/api/vhosts",
          {"name"},
          {{"name"},
           {"tracing"},
           {"description"},
           {"tags"},
           {"default_queue_type"},
           {"protected_from_deletion"},
           {"cluster_state"},
           {"messages_ended_with_queues"},
           {"metadata"}}};
}

Listing list_users() {
  return {"list_users",
          {"Lists the users and their tags", "user tags"},
          "Listing users ...",
          "/api/users",
          {"user", "tags"},
          {{"user", "name"}, {"tags"}, {"old_password_until", "warren_old_password_until"}}};
}

Listing list_permissions() {
  return {"list_permissions",
          {"Lists the permissions in a virtual host", "-p shop"},
          "Listing permissions for vhost \"{vhost}\" ...",
          "/api/vhosts/{vhost}/permissions",
          {"user", "configure", "write", "read"},
          {{"user"}, {"configure"}, {"write"}, {"read"}}};
}

Listing list_topic_permissions() {
  return {"list_topic_permissions",
          {"Lists the topic permissions in a virtual host", "-p shop"},
          "Listing topic permissions for vhost \"{vhost}\" ...",
          "/api/vhosts/{vhost}/topic-permissions",
          {"user", "exchange", "write", "read"},
          {{"user"}, {"exchange"}, {"write"}, {"read"}}};
}

Listing list_policies(std::string_view name, Help help, std::string_view heading,
                      std::string_view path) {
  return {name,
          help,
          heading,
          path,
          {"vhost", "name", "pattern", "apply-to", "definition", "priority"},
          {{"vhost"},
           {"name"},
           {"pattern"},
           {"apply-to"},
           {"definition", "definition", true},
           {"priority"}}};
}

Listing list_user_permissions() {
  return {"list_user_permissions",
          {"Lists a user's permissions in all virtual hosts", "anna"},
          "Listing permissions for user \"{user}\" ...",
          "/api/users/{user}/permissions",
          {"vhost", "configure", "write", "read"},
          {{"vhost"}, {"configure"}, {"write"}, {"read"}},
          "USER [COLUMN...]"};
}

Listing list_user_topic_permissions() {
  return {"list_user_topic_permissions",
          {"Lists a user's topic permissions in all virtual hosts", "anna"},
          "Listing topic permissions for user \"{user}\" ...",
          "/api/users/{user}/topic-permissions",
          {"vhost", "exchange", "write", "read"},
          {{"vhost"}, {"exchange"}, {"write"}, {"read"}},
          "USER [COLUMN...]"};
}

Listing list_parameters() {
  return {"list_parameters",
          {"Lists the runtime parameters of a virtual host", "-p shop"},
          "Listing runtime parameters for vhost \"{vhost}\" ...",
          "/api/parameters",
          {"component", "name", "value"},
          {{"component"}, {"name"}, {"value", "value", true}},
          "[-p VHOST] [COLUMN...]",
          [](const Options& options, Listing& listing) {
            listing.keeps = [&](const auto& row) {
              return at(row, "vhost") == json::value(options.vhost);
            };
          }};
}

Listing list_global_parameters() {
  return {"list_global_parameters",
          {"Lists the cluster-wide parameters", "name value"},
          "Listing global runtime parameters ...",
          "/api/global-parameters",
          {"name", "value"},
          {{"name"}, {"value", "value", true}}};
}

Listing list_storage_limits() {
  return {"list_storage_limits",
          {"Lists the stored bytes of the virtual hosts that have the limit max-stored-bytes"},
          "Listing storage limits ...",
          "/api/warren/storage-limits",
          {"vhost", "stored_bytes", "max_stored_bytes", "full"},
          {{"vhost"}, {"stored_bytes"}, {"max_stored_bytes"}, {"full"}}};
}

Listing list_vhost_limits() {
  return {"list_vhost_limits",
          {"Lists the limits of one virtual host, or of all", "--global"},
          "Listing limits for vhost \"{vhost}\" ...",
          "/api/vhost-limits/{vhost}",
          {"vhost", "limits"},
          {{"vhost"}, {"limits", "value", true}},
          "[-p VHOST] [--global] [COLUMN...]",
          [](const Options& options, Listing& listing) {
            listing.bare = options.as_rabbitmq() && !options.has("--global");
            if (!options.has("--global")) return;
            listing.heading = "Listing limits for all vhosts ...";
            listing.path = "/api/vhost-limits";
          }};
}

Listing list_user_limits() {
  return {"list_user_limits",
          {"Lists the limits of one user, or of all", "--user anna"},
          "Listing limits of all users ...",
          "/api/user-limits",
          {"user", "limits"},
          {{"user"}, {"limits", "value", true}},
          "[--user USER] [--global] [COLUMN...]",
          [](const Options& options, Listing& listing) {
            if (options.has("--global") || !(options.as_rabbitmq() || options.value("--user")))
              return;
            listing.heading = "Listing limits for user \"{user}\" ...";
            listing.path = "/api/user-limits/{user}";
            listing.bare = true;
          }};
}

Listing list_deprecated_features() {
  return {"list_deprecated_features",
          {"Lists the deprecated features", "--used"},
          "Listing deprecated features ...",
          "/api/deprecated-features",
          {"name", "deprecation_phase", "state"},
          {{"name"}, {"deprecation_phase"}, {"state"}, {"provided_by"}, {"desc"}, {"doc_url"}},
          "[--used] [COLUMN...]",
          [](const Options& options, Listing& listing) {
            if (!options.has("--used")) return;
            listing.heading = "Listing deprecated features in use ...";
            listing.path = "/api/deprecated-features/used";
          }};
}

Listing list_node_auth_attempt_stats() {
  return {
      "list_node_auth_attempt_stats",
      {"Shows how many logins succeeded and failed on the node", "protocol auth_attempts_failed"},
      "Listing authentication attempts for node \"{node}\" ...",
      "/api/auth/attempts/{node}",
      {"protocol", "auth_attempts", "auth_attempts_failed", "auth_attempts_succeeded"},
      {{"protocol"}, {"auth_attempts"}, {"auth_attempts_failed"}, {"auth_attempts_succeeded"}},
      "[--by-source] [COLUMN...]",
      [](const Options& options, Listing& listing) {
        listing.member = "attempts";
        if (options.has("--by-source")) listing.path = "/api/auth/attempts/{node}/source";
      }};
}

// For listings that cover all virtual hosts unless one is named.
void keep_named_vhost(const Options& options, Listing& listing) {
  if (!options.value("--vhost")) return;
  listing.keeps = [&options](const json::value& row) {
    return display_text(row, "vhost") == options.vhost;
  };
}

Listing shovel_status() {
  return {"shovel_status",
          {"Lists the shovels and their states", "name state",
           "Without -p, it lists those of all virtual hosts."},
          "Shovel status of node {node}",
          "/api/shovels",
          {"name", "vhost", "type", "state", "node", "source", "source_protocol", "source_queue",
           "source_exchange", "destination", "destination_protocol", "destination_queue",
           "destination_exchange", "termination_reason", "last_changed", "forwarded", "pending",
           "remaining", "remaining_unacked"},
          {{"name"},
           {"vhost"},
           {"type"},
           {"state"},
           {"node"},
           {"source", "src_uri"},
           {"source_protocol", "src_protocol"},
           {"source_queue", "src_queue"},
           {"source_exchange", "src_exchange"},
           {"source_exchange_key", "src_exchange_key"},
           {"destination", "dest_uri"},
           {"destination_protocol", "dest_protocol"},
           {"destination_queue", "dest_queue"},
           {"destination_exchange", "dest_exchange"},
           {"destination_exchange_key", "dest_exchange_key"},
           {"termination_reason", "reason"},
           {"last_changed", "timestamp"},
           {"forwarded"},
           {"pending"},
           {"remaining"},
           {"remaining_unacked"}},
          "[-p VHOST] [COLUMN...]",
          keep_named_vhost};
}

Listing federation_status() {
  return {"federation_status",
          {"Lists the federation links of the whole cluster", "--only-down name upstream error",
           "The column 'backlog' counts the messages that wait upstream, and 'rate' those that "
           "the link transfers per second. Without -p, it lists those of all virtual hosts."},
          "Listing federation links ...",
          "/api/federation-links",
          {"id", "vhost", "type", "exchange", "queue", "upstream", "upstream_exchange",
           "upstream_queue", "uri", "status", "paused", "backlog", "rate", "node",
           "local_connection", "last_changed", "error"},
          {{"id"},
           {"vhost"},
           {"type"},
           {"name"},
           {"exchange"},
           {"queue"},
           {"policy"},
           {"upstream"},
           {"upstream_exchange"},
           {"upstream_queue"},
           {"consumer_tag"},
           {"uri"},
           {"status"},
           {"paused"},
           {"backlog"},
           {"rate"},
           {"messages"},
           {"node"},
           {"local_connection"},
           {"last_changed", "timestamp"},
           {"error"},
           {"last_error"}},
          "[-p VHOST] [--only-down] [COLUMN...]",
          [](const Options& options, Listing& listing) {
            keep_named_vhost(options, listing);
            if (!options.has("--only-down")) return;
            listing.heading = "Listing federation links which are down ...";
            listing.path = "/api/federation-links/state/down";
          }};
}

Listing list_feature_flags() {
  return {
      "list_feature_flags",
      {"Lists the feature flags and whether they are enabled", "name state",
       "While a flag is disabled, the nodes can still be downgraded to a version that lacks it."},
      "Listing feature flags ...",
      "/api/feature-flags",
      {"name", "state"},
      {{"name"}, {"state"}, {"stability"}, {"provided_by"}, {"desc"}, {"doc_url"}}};
}

Listing list_members() {
  return {"list_members",
          {"Lists the cluster's nodes and how many replicas each has", "name state copies",
           "The column 'copies' counts the node's replicas, and 'moving' the Raft groups whose "
           "replicas are being moved. The state 'down' means that the node is unreachable, and "
           "'away' that it has stopped or was declared dead. 'remaining_bytes' and "
           "'remaining_seconds' estimate what a node needs to catch up, and are empty if that is "
           "unknown. 'catch_up_rate' is its limit in bytes per second."},
          "Listing members ...",
          "/api/warren/members",
          {"name", "state", "zone", "copies", "moving", "remaining_bytes", "remaining_seconds"},
          {{"name"},
           {"state"},
           {"address"},
           {"zone"},
           {"voter"},
           {"copies"},
           {"moving"},
           {"remaining_bytes"},
           {"remaining_seconds"},
           {"catch_up_rate"}}};
}

Listing list_groups() {
  return {"list_groups",
          {"Lists the Raft groups with their leaders, members and logs", "group leader members",
           "In the column 'members', '-' before a node means that it is unreachable, and '?' after "
           "a node means that its replica does not vote."},
          "Listing groups (-NODE is unreachable, NODE? does not vote) ...",
          "/api/warren/groups",
          {"group", "kind", "leader", "members", "term", "first_entry", "last_entry", "lag"},
          {{"group"},
           {"kind"},
           {"leader"},
           {"members"},
           {"term"},
           {"first_entry"},
           {"last_entry"},
           {"commit"},
           {"applied"},
           {"snapshot"},
           {"lag"},
           {"queues"},
           {"messages"},
           {"log_bytes"}}};
}

std::vector<Listing> make_listings() {
  std::vector<Listing> all{
      list_queues(),
      list_unresponsive_queues(),
      list_exchanges(),
      list_bindings(),
      list_connections(),
      list_amqp10_connections(),
      list_channels(),
      list_consumers(),
      list_vhosts(),
      list_users(),
      list_permissions(),
      list_user_permissions(),
      list_groups(),
      list_members(),
      list_topic_permissions(),
      list_user_topic_permissions(),
      list_parameters(),
      list_global_parameters(),
      list_vhost_limits(),
      list_storage_limits(),
      list_user_limits(),
      list_feature_flags(),
      list_deprecated_features(),
      list_node_auth_attempt_stats(),
      shovel_status(),
      federation_status(),
      list_policies("list_policies", {"Lists the policies of a virtual host", "-p shop"},
                    "Listing policies for vhost \"{vhost}\" ...", "/api/policies/{vhost}"),
      list_policies("list_operator_policies",
                    {"Lists the operator policies of a virtual host", "-p shop"},
                    "Listing operator policy overrides for vhost \"{vhost}\" ...",
                    "/api/operator-policies/{vhost}")};
  const std::vector<Listing> of_plugins = list_plugin_connections();
  all.insert(std::ranges::find(all, "list_channels", &Listing::name), of_plugins.begin(),
             of_plugins.end());
  std::ranges::copy(stream_listings(), std::back_inserter(all));
  return all;
}

}  // namespace

std::span<const Listing> listings() {
  static const std::vector<Listing> all = make_listings();
  return all;
}

}  // namespace warren::ctl
