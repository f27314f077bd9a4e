// The commands that add and remove nodes. See docs/operate/add-node.md.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <thread>

#include "broker/base/catch_up_rate.h"
#include "broker/config/values.h"
#include "broker/ctl/command.h"
#include "broker/ctl/placement/rebalance.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

constexpr char members_path[] = "/api/warren/members";

json::object named(const Options& options) {
  return {{"nodes", json::array(options.arguments.begin(), options.arguments.end())}};
}

std::string joined_texts(const json::value& texts) {
  std::string all;
  for (const json::value& text : texts.as_array())
    all += (all.empty() ? "" : ", ") + cell_text(text);
  return all;
}

int await_ready(const Options& options) {
  return await(options, [&]() -> std::string {
    const auto reply = get(options.target, "/api/warren/ready", options.timeout);
    if (!reply) return "waiting for the node to start";
    // After stop_app, a node that was already a member becomes ready only with start_app.
    if (reply->status == 200 || display_text(peek(options, own_node), "state") == "stopped")
      return "";
    return cell_text(reply->body.at("reason"));
  });
}

// The queried node cannot report its own removal, so for that node it is enough that it may stop.
std::string still_leaving(const json::array& members, const Options& options,
                          const std::string& asked) {
  std::vector<std::string> texts, away;
  for (const json::value& member : members) {
    const std::string name = cell_text(member.at("name"));
    if (std::ranges::count(options.arguments, name) == 0) {
      if (member.at("state") == "away") away.push_back(name);
    } else if (member.at("copies") != 0) {
      texts.push_back(
          fmt::format("{} still has replicas to move: {}", name, cell_text(member.at("copies"))));
    } else if (name != asked || member.at("moving") != 0 || member.at("voter") == true) {
      texts.push_back(name + " is about to be removed");
    }
  }
  if (!texts.empty() && !away.empty())
    texts.push_back(
        fmt::format("these nodes are unreachable and may be needed: {}", fmt::join(away, ", ")));
  return fmt::to_string(fmt::join(texts, "; "));
}

int remove_nodes(const Options& options, const char* path) {
  const Answer status = fetch(options, "/api/warren/status");
  if (!status) return status.error();
  const std::string asked = cell_text(status->at("node"));
  if (options.arguments.size() > 1 && std::ranges::count(options.arguments, asked) != 0)
    return report_usage(
        asked + " could stop before the others have left: run this command on a node that stays");
  if (const Answer begun = post(options, path, named(options)); !begun) return begun.error();
  const Answer first = fetch(options, members_path);
  if (!first) return first.error();
  const std::int64_t since = first->at(0).at("as_of").as_int64();
  const std::int64_t last_id = first->as_array().back().at("id").as_int64();
  bool cancelled = false;
  const int code = await(options, [&]() -> std::string {
    // A node that has restarted replays older catalogs for a while.
    const json::value members = peek(options, members_path);
    if (!members.is_array() || members.at(0).at("as_of").as_int64() < since) return no_answer;
    json::array known;  // a node that left may rejoin with the same name and a new id
    for (const json::value& member : members.get_array()) {
      if (member.at("id").as_int64() > last_id) continue;
      known.push_back(member);
      cancelled |= member.at("leaving") == false &&
                   std::ranges::count(options.arguments, cell_text(member.at("name"))) != 0;
    }
    return cancelled ? "" : still_leaving(known, options, asked);
  });
  if (cancelled) {
    fmt::print(stderr, "Error:\nthe removal was cancelled by 'leave --cancel'\n");
    return exit_data;
  }
  if (code != exit_ok) return code;
  say(options, fmt::format("Removed from the cluster: {}", fmt::join(options.arguments, ", ")));
  say(options,
      "Warning: a removed node joins again when it is started. Disable whatever would start it, "
      "for example after a reboot: systemctl disable warren, or remove its container.");
  return exit_ok;
}

void print_losses(const json::value& losses) {
  fmt::print("Nodes that remain: {}\nNodes that will be removed: {}\n\n",
             joined_texts(losses.at("nodes")), joined_texts(losses.at("lost")));
  if (const json::value* missing = losses.as_object().if_contains("definitions_may_miss"))
    fmt::print("The definitions may lose {}.\n", cell_text(*missing));
  Table table{{"vhost", "queue", "may miss"}, {}};
  for (const json::value& queue : losses.at("queues").as_array())
    table.rows.push_back({queue.at("vhost"), queue.at("name"), queue.at("may_miss")});
  fmt::print("{}\n", format_table(table, Formatter::pretty_table, true));
}

// Counts the groups that the node leads although another running member could.
std::ptrdiff_t leads_needlessly(const json::array& groups, const json::value& node,
                                const json::array& members) {
  const auto could_lead = [&](const json::value& replica) {
    return replica.at("node") != node && replica.at("voter") == true &&
           replica.at("online") == true &&
           std::ranges::any_of(members, [&](const json::value& member) {
             return member.at("name") == replica.at("node") && member.at("state") == "running";
           });
  };
  return std::ranges::count_if(groups, [&](const json::value& group) {
    return group.at("leader") == node &&
           std::ranges::any_of(group.at("members").as_array(), could_lead);
  });
}

int join_cluster(const Options& options) {
  if (options.has("--ram")) return report_usage("every node keeps its data on disk: omit --ram");
  say(options,
      fmt::format("Clustering node {} with {}", options.target.text(), options.arguments[0]));
  const Answer begun = post(options, "/api/warren/members/join", {{"node", options.arguments[0]}});
  return begun ? await_ready(options) : begun.error();
}

int leave(const Options& options) {
  const auto names = fmt::to_string(fmt::join(options.arguments, ", "));
  if (options.has("--cancel")) {
    say(options, fmt::format("Keeping {} in the cluster ...", names));
    const Answer kept = post(options, "/api/warren/members/stay", named(options));
    return kept ? exit_ok : kept.error();
  }
  say(options, fmt::format("Moving replicas and leaders off {} ...", names));
  return remove_nodes(options, "/api/warren/members/leave");
}

int forget_cluster_node(const Options& options) {
  if (options.has("--offline"))
    return report_usage(
        "removing a node needs a running quorum: omit --offline, or see force_recovery");
  say(options,
      fmt::format("Removing node {} from the cluster", fmt::join(options.arguments, ", ")));
  return remove_nodes(options, "/api/warren/members/forget");
}

int force_recovery(const Options& options) {
  const Answer losses = fetch(options, "/api/warren/recovery");
  if (!losses) return losses.error();
  if (losses->at("needed") == false) {
    fmt::print(stderr,
               "Error:\nno recovery is needed, because every group has a quorum: remove lost nodes "
               "with forget_cluster_node\n");
    return exit_data;
  }
  print_losses(*losses);
  std::string name = options.arguments.empty() ? "" : options.arguments[0];
  if (name.empty()) {
    fmt::print("This cannot be undone. To continue, type the cluster's name ({}): ",
               cell_text(losses->at("cluster_name")));
    std::fflush(stdout);
    std::getline(std::cin, name);
  }
  const Answer begun = post(options, "/api/warren/recovery",
                            {{"cluster_name", name}, {"nodes", losses->at("nodes")}});
  const int code = begun ? await_ready(options) : begun.error();
  if (code == exit_ok)
    say(options, "The cluster is serving clients again. It has a new cluster id.");
  return code;
}

// The Cluster Operator's preStop hook relies on RabbitMQ's tools being slow. In that time the pod
// leaves its Service, and pods that are deleted together all pass the hook's quorum check. A pod
// that came too late for that check would wait for a week.
void pause_for_pre_stop_hook(const Options& options) {
  if (options.as_rabbitmq() && std::getenv("KUBERNETES_SERVICE_HOST") != nullptr)
    std::this_thread::sleep_for(std::chrono::seconds(5));
}

int drain(const Options& options) {
  const Answer status = fetch(options, "/api/warren/status");
  if (!status) return status.error();
  pause_for_pre_stop_hook(options);
  say(options,
      fmt::format("Putting node {} into maintenance mode ...", cell_text(status->at("node"))));
  const Answer begun =
      request_with_warnings(options, {"POST", "/api/warren/members/drain", "{}"}, {});
  if (!begun) return begun.error();
  return await(options.waiting(std::chrono::seconds(60)), [&]() -> std::string {
    const json::value groups = peek(options, "/api/warren/groups"),
                      members = peek(options, members_path);
    if (!groups.is_array() || !members.is_array()) return no_answer;
    const auto led = leads_needlessly(groups.get_array(), status->at("node"), members.get_array());
    return led == 0 ? "" : fmt::format("the node still leads {} groups", led);
  });
}

int revive(const Options& options) {
  say(options, fmt::format("Taking node {} out of maintenance mode ...", options.target.text()));
  const Answer done = post(options, "/api/warren/members/revive");
  return done ? exit_ok : done.error();
}

int await_online_quorum_plus_one(const Options& options) {
  say(options, "Waiting until every group has a quorum without this node ...");
  if (const Answer allowed = fetch(options, "/api/whoami"); !allowed) return allowed.error();
  // The Cluster Operator's preStop hook would otherwise keep a pod that cannot start for a week.
  if (options.as_rabbitmq() && display_text(peek(options, own_node), "state") == "starting")
    return report(options, exit_unavailable,
                  "this node has not finished starting: run 'warrenctl status' for the reason");
  return await(options.waiting(std::chrono::seconds(options.as_rabbitmq() ? 120 : 60)),
               [&]() -> std::string {
                 const auto reply = get(
                     options.target, "/api/health/checks/node-is-quorum-critical", options.timeout);
                 if (!reply || !peek(options, members_path).is_array()) return no_answer;
                 return reply->status == 200 ? "" : cell_text(reply->body.at("reason"));
               });
}

int await_online_nodes(const Options& options) {
  const auto count = config::parse_number(options.argument(0));
  if (!count) return report(options, exit_data, count.error());
  const Options waiting = options.waiting(std::chrono::seconds(300));
  say(options, fmt::format("Will wait for at least {} nodes to join the cluster of {}. Timeout: {} "
                           "seconds.",
                           *count, node_name(options), waiting.timeout / std::chrono::seconds(1)));
  if (const Answer allowed = fetch(options, "/api/whoami"); !allowed) return allowed.error();
  const int code = await(waiting, [&]() -> std::string {
    const json::value nodes = peek(options, "/api/nodes");
    const auto running = static_cast<std::uint64_t>(std::ranges::count_if(
        items_of(nodes), [](const json::value& node) { return flag_at(node, "running"); }));
    return running >= *count ? "" : fmt::format("{} of {} nodes are running", running, *count);
  });
  return code == exit_timeout ? exit_software : code;
}

int change_cluster_node_type(const Options& options) {
  if (options.argument(0) != "disc" && options.argument(0) != "disk")
    return report_usage("every node keeps its data on disk: its type is disc");
  say(options, "Node type is already disc");
  return exit_ok;
}

int set_cluster_name(const Options& options) {
  say(options, fmt::format("Setting cluster name to {} ...", options.argument(0)));
  return put(options, "/api/cluster-name", {{"name", options.argument(0)}});
}

int set_catch_up_rate(const Options& options) {
  const std::string path = fmt::format("/api/global-parameters/{}", catch_up_rate_parameter);
  std::string_view text = options.arguments[0];
  if (text == "default") {
    say(options, "Setting the catch-up rate of all nodes to the default ...");
    return erase(options, path, {"the rate is the default already", exit_ok});
  }
  if (text.ends_with("/s")) text.remove_suffix(2);
  const auto rate = config::parse_bytes(text);
  if (!rate || !is_catch_up_rate(*rate))
    return report_usage(
        "RATE must be a size per second from 1MiB to 1TiB, such as 200MiB, or 'default'");
  say(options,
      fmt::format("Setting the catch-up rate of all nodes to {} bytes per second ...", *rate));
  return put(options, path, {{"value", *rate}});
}

int enable_feature_flag(const Options& options) {
  say(options, fmt::format("Enabling feature flag \"{}\" ...", options.argument(0)));
  const json::value flags = options.as_rabbitmq() ? peek(options, "/api/feature-flags") : nullptr;
  const auto is_meant = [&](const auto& flag) {
    return display_text(flag, "name") == options.argument(0);
  };
  if (flags.is_array() && options.argument(0) != "all" &&
      std::ranges::none_of(flags.get_array(), is_meant))
    return report(options, exit_usage, "there is no such feature flag: see list_feature_flags");
  return put(options, path_of("feature-flags", {options.argument(0), "enable"}), {});
}

constexpr Command members[] = {
    {"join_cluster",
     Help("Makes this node join the cluster of another node", "warren@host1",
          "The joining node must have no queues. Its own users and virtual hosts are not carried "
          "over."),
     "[--disc] [--ram] NAME@HOST[:CLUSTER_PORT]", 1, 1, join_cluster, Prints::nothing},
    {"leave",
     Help("Removes running nodes from the cluster", "warren@host4",
          "The nodes' replicas and leaderships move to other nodes first. Then the nodes stop. Run "
          "the command on a node that stays. Afterwards, disable the service on the removed nodes, "
          "because they join again if they are started."),
     "[--cancel] NODE...", 1, any_number, leave, Prints::nothing},
    {"forget_cluster_node",
     Help("Removes permanently stopped nodes from the cluster", "warren@host4",
          "Their replicas are rebuilt on other nodes. The command is refused while such a node is "
          "running, or while a Raft group has no quorum."),
     "[--offline] NODE...", 1, any_number, forget_cluster_node, Prints::nothing},
    {"force_recovery",
     Help("Recovers a cluster that has permanently lost its quorum", "-n warren@host1",
          "The cluster continues with the running nodes only. Confirmed messages can be lost, and "
          "this cannot be undone. The command shows what may be lost and asks for the cluster's "
          "name, unless CLUSTER_NAME is given."),
     "[CLUSTER_NAME]", 0, 1, force_recovery},
    {"await_online_nodes",
     Help("Waits until at least COUNT nodes are running", "3",
          "It waits at most 300 seconds by default."),
     "COUNT", 1, 1, await_online_nodes, Prints::nothing},
    {"change_cluster_node_type",
     Help("Accepts the type disc, which every node already has", "disc"), "disc", 1, 1,
     change_cluster_node_type, Prints::nothing},
    {"set_cluster_name", Help("Renames the cluster", "production"), "NAME", 1, 1, set_cluster_name,
     Prints::nothing},
    {"set_catch_up_rate",
     Help("Sets how fast each node receives replicas while clients are active", "200MiB",
          "RATE is a size per second, from 1MiB to 1TiB. It applies to all nodes within seconds, "
          "also to running transfers, and survives restarts. The default is 30 MiB, or what copies "
          "the node's data in four hours if that is more. 'list_members name catch_up_rate' shows "
          "each node's rate."),
     "RATE|default", 1, 1, set_catch_up_rate, Prints::nothing},
    {"enable_feature_flag",
     Help("Enables a feature flag, or all of them", "all",
          "Afterwards, the nodes cannot be downgraded to a version that lacks the feature."),
     "[--opt-in] [--experimental] NAME|all", 1, 1, enable_feature_flag, Prints::nothing},
};

constexpr Command upgrades[] = {
    {"drain",
     Help("Puts the node into maintenance mode", "",
          "The node closes its AMQP port and its client connections, and hands its leaderships to "
          "other nodes. Maintenance mode ends with revive or a restart. In a Kubernetes pod, "
          "rabbitmq-upgrade first waits 5 seconds for the pod to leave its Service."),
     "", 0, 0, drain, Prints::nothing},
    {"revive", Help("Takes the node out of maintenance mode"), "", 0, 0, revive, Prints::nothing},
    {"await_online_quorum_plus_one",
     Help("Waits until the node can stop without any Raft group losing quorum", "--timeout 300",
          "It waits at most 60 seconds by default, or 120 under the names of RabbitMQ's tools."),
     "", 0, 0, await_online_quorum_plus_one, Prints::nothing},
    {"post_upgrade", Help("Spreads the leaders evenly over the nodes after an upgrade"), "", 0, 0,
     rebalance, Prints::nothing},
};

}  // namespace

std::span<const Command> member_commands() {
  return members;
}

std::span<const Command> upgrade_commands() {
  return upgrades;
}

}  // namespace warren::ctl
