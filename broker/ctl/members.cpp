// The verbs for nodes that come and go. docs/cluster.md
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <iostream>

#include "broker/config/values.h"
#include "broker/ctl/progress.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

constexpr char members_path[] = "/api/warren/members";

json::object named(const Options& options) {
  return {{"nodes", json::array(options.arguments.begin(), options.arguments.end())}};
}

std::string joined(const json::value& texts) {
  std::string all;
  for (const json::value& text : texts.as_array())
    all += (all.empty() ? "" : ", ") + cell_text(text);
  return all;
}

int await_ready(const Options& options) {
  return await(options, [&]() -> std::string {
    const auto reply = get(options.target, "/api/warren/ready", options.timeout);
    if (!reply) return "the node starts";
    // After stop_app, a node that was a member already is ready by start_app.
    if (reply->status == 200 || text_at(peek(options, own_node), "state") == "stopped") return "";
    return cell_text(reply->body.at("reason"));
  });
}

// The node that is asked cannot tell of its own end: for it, it is enough that it may stop.
std::string still_leaving(const json::array& members, const Options& options,
                          const std::string& asked) {
  std::vector<std::string> texts, away;
  for (const json::value& member : members) {
    const std::string name = cell_text(member.at("name"));
    if (std::ranges::count(options.arguments, name) == 0) {
      if (member.at("state") == "away") away.push_back(name);
    } else if (member.at("copies") != 0) {
      texts.push_back(
          fmt::format("{} has {} copies to hand on", name, cell_text(member.at("copies"))));
    } else if (name != asked || member.at("moving") != 0 || member.at("voter") == true) {
      texts.push_back(name + " is about to be forgotten");
    }
  }
  if (!texts.empty() && !away.empty())
    texts.push_back(fmt::format("away, and perhaps needed: {}", fmt::join(away, ", ")));
  return fmt::to_string(fmt::join(texts, "; "));
}

int remove_nodes(const Options& options, const char* path) {
  const Answer status = fetch(options, "/api/warren/status");
  if (!status) return status.error();
  const std::string asked = cell_text(status->at("node"));
  if (options.arguments.size() > 1 && std::ranges::count(options.arguments, asked) != 0)
    return report_usage(asked + " could stop before the others have left: ask a node that stays");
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
    json::array known;  // a node that has left may be back, under its name and a new id
    for (const json::value& member : members.get_array()) {
      if (member.at("id").as_int64() > last_id) continue;
      known.push_back(member);
      cancelled |= member.at("leaving") == false &&
                   std::ranges::count(options.arguments, cell_text(member.at("name"))) != 0;
    }
    return cancelled ? "" : still_leaving(known, options, asked);
  });
  if (cancelled) {
    fmt::print(stderr, "Error:\nsomebody has cancelled the leave\n");
    return exit_data;
  }
  if (code == exit_ok)
    say(options, fmt::format("Gone from the cluster: {}", fmt::join(options.arguments, ", ")));
  return code;
}

void print_losses(const json::value& losses) {
  fmt::print("Nodes that go on: {}\nNodes that are given up: {}\n\n", joined(losses.at("nodes")),
             joined(losses.at("lost")));
  if (const json::value* missing = losses.as_object().if_contains("definitions_may_miss"))
    fmt::print("Definitions may miss {}.\n", cell_text(*missing));
  Table table{{"vhost", "queue", "may miss"}, {}};
  for (const json::value& queue : losses.at("queues").as_array())
    table.rows.push_back({queue.at("vhost"), queue.at("name"), queue.at("may_miss")});
  fmt::print("{}\n", format_table(table, Formatter::pretty_table, true));
}

// Groups that the node leads though a running member could.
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
  say(options, fmt::format("Moving copies and leaders off {} ...", names));
  return remove_nodes(options, "/api/warren/members/leave");
}

int forget_cluster_node(const Options& options) {
  if (options.has("--offline"))
    return report_usage("a running majority forgets a node: omit --offline, or see force_recovery");
  say(options,
      fmt::format("Removing node {} from the cluster", fmt::join(options.arguments, ", ")));
  return remove_nodes(options, "/api/warren/members/forget");
}

int force_recovery(const Options& options) {
  const Answer losses = fetch(options, "/api/warren/recovery");
  if (!losses) return losses.error();
  if (losses->at("needed") == false) {
    fmt::print(
        stderr,
        "Error:\na majority of every group answers: remove lost nodes with forget_cluster_node\n");
    return exit_data;
  }
  print_losses(*losses);
  std::string name = options.arguments.empty() ? "" : options.arguments[0];
  if (name.empty()) {
    fmt::print("This cannot be undone. To go on, type the cluster's name ({}): ",
               cell_text(losses->at("cluster_name")));
    std::fflush(stdout);
    std::getline(std::cin, name);
  }
  const Answer begun = post(options, "/api/warren/recovery",
                            {{"cluster_name", name}, {"nodes", losses->at("nodes")}});
  const int code = begun ? await_ready(options) : begun.error();
  if (code == exit_ok) say(options, "The cluster serves again, under a new id.");
  return code;
}

int drain(const Options& options) {
  const Answer status = fetch(options, "/api/warren/status");
  if (!status) return status.error();
  say(options,
      fmt::format("Putting node {} into maintenance mode ...", cell_text(status->at("node"))));
  if (const Answer begun = post(options, "/api/warren/members/drain"); !begun) return begun.error();
  return await(options.waiting(std::chrono::seconds(60)), [&]() -> std::string {
    const json::value groups = peek(options, "/api/warren/groups"),
                      members = peek(options, members_path);
    if (!groups.is_array() || !members.is_array()) return no_answer;
    const auto led = leads_needlessly(groups.get_array(), status->at("node"), members.get_array());
    return led == 0 ? "" : fmt::format("it still leads {} groups", led);
  });
}

int revive(const Options& options) {
  say(options, fmt::format("Taking node {} out of maintenance mode ...", options.target.text()));
  const Answer done = post(options, "/api/warren/members/revive");
  return done ? exit_ok : done.error();
}

int await_online_quorum_plus_one(const Options& options) {
  say(options, "Waiting until every group has a majority without this node ...");
  if (const Answer allowed = fetch(options, "/api/whoami"); !allowed) return allowed.error();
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
        list_at(nodes), [](const json::value& node) { return is_true(node, "running"); }));
    return running >= *count ? "" : fmt::format("{} of {} nodes run", running, *count);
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

int enable_feature_flag(const Options& options) {
  say(options, fmt::format("Enabling feature flag \"{}\" ...", options.argument(0)));
  const json::value flags = options.as_rabbitmq() ? peek(options, "/api/feature-flags") : nullptr;
  const auto is_meant = [&](const auto& flag) {
    return text_at(flag, "name") == options.argument(0);
  };
  if (flags.is_array() && options.argument(0) != "all" &&
      std::ranges::none_of(flags.get_array(), is_meant))
    return report(options, exit_usage, "there is no such feature flag: see list_feature_flags");
  return put(options, path_of("feature-flags", {options.argument(0), "enable"}), {});
}

constexpr Verb members[] = {
    {"join_cluster", "Lets a node without queues join the cluster of another",
     "[--disc] [--ram] NAME@HOST[:CLUSTER_PORT]", 1, 1, join_cluster, Prints::nothing},
    {"leave", "Moves copies and leaders off nodes, which then stop and are forgotten",
     "[--cancel] NODE...", 1, any_number, leave, Prints::nothing},
    {"forget_cluster_node", "Removes nodes that have stopped for good", "[--offline] NODE...", 1,
     any_number, forget_cluster_node, Prints::nothing},
    {"force_recovery", "Goes on with the nodes that are left, where a majority is lost for good",
     "[CLUSTER_NAME]", 0, 1, force_recovery},
    {"await_online_nodes", "Waits until so many nodes run", "COUNT", 1, 1, await_online_nodes,
     Prints::nothing},
    {"change_cluster_node_type", "Confirms that the node is a disc node", "disc", 1, 1,
     change_cluster_node_type, Prints::nothing},
    {"set_cluster_name", "Renames the cluster", "NAME", 1, 1, set_cluster_name, Prints::nothing},
    {"enable_feature_flag", "Lets the cluster use what older programs cannot read",
     "[--opt-in] [--experimental] NAME|all", 1, 1, enable_feature_flag, Prints::nothing},
};

constexpr Verb upgrades[] = {
    {"drain", "Sends this node's clients and leaders to other nodes", "", 0, 0, drain,
     Prints::nothing},
    {"revive", "Ends a drain", "", 0, 0, revive, Prints::nothing},
    {"await_online_quorum_plus_one", "Waits until every group has a majority without this node", "",
     0, 0, await_online_quorum_plus_one, Prints::nothing},
    {"post_upgrade", "Spreads the leaders over the nodes again", "", 0, 0, rebalance,
     Prints::nothing},
};

}  // namespace

std::span<const Verb> member_verbs() {
  return members;
}

std::span<const Verb> upgrade_verbs() {
  return upgrades;
}

}  // namespace warren::ctl
