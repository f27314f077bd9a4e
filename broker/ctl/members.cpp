#include "broker/ctl/members.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <iostream>

#include "broker/ctl/progress.h"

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

// For a wait that ends soon or never.
Options bounded(Options options) {
  options.timeout_given = true;
  return options;
}

int await_ready(const Options& options) {
  return await(options, [&]() -> std::string {
    const auto reply = get(options.target, "/api/warren/ready", options.timeout);
    if (!reply) return "the node starts";
    return reply->status == 200 ? "" : cell_text(reply->body.at("reason"));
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

}  // namespace

int join_cluster(const Options& options) {
  say(options,
      fmt::format("Clustering node {} with {}", options.target.text(), options.arguments[0]));
  const Answer begun = post(options, "/api/warren/members/join", {{"node", options.arguments[0]}});
  return begun ? await_ready(options) : begun.error();
}

int leave(const Options& options) {
  const auto names = fmt::to_string(fmt::join(options.arguments, ", "));
  if (options.cancel) {
    say(options, fmt::format("Keeping {} in the cluster ...", names));
    const Answer kept = post(options, "/api/warren/members/stay", named(options));
    return kept ? exit_ok : kept.error();
  }
  say(options, fmt::format("Moving copies and leaders off {} ...", names));
  return remove_nodes(options, "/api/warren/members/leave");
}

int forget_cluster_node(const Options& options) {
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
  return await(bounded(options), [&]() -> std::string {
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
  return await(bounded(options), [&]() -> std::string {
    const auto reply =
        get(options.target, "/api/health/checks/node-is-quorum-critical", options.timeout);
    if (!reply || !peek(options, members_path).is_array()) return no_answer;
    return reply->status == 200 ? "" : cell_text(reply->body.at("reason"));
  });
}

}  // namespace warren::ctl
