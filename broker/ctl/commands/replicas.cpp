// The commands that move replicas and leaders, and those that show them.
// docs/operate/maintenance.md
#include <fmt/format.h>
#include <algorithm>

#include "broker/ctl/command.h"
#include "broker/ctl/placement/rebalance.h"
#include "broker/ctl/placement/steering.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

json::object one_queue(const Options& options) {
  return {
      {"vhost", options.vhost}, {"queue", options.arguments[0]}, {"node", options.arguments[1]}};
}

constexpr char only_voters[] =
    "non-voting members are not supported: --membership takes voter or promotable";

bool asks_for_voter(const Options& options) {
  const std::string kind = options.value("--membership").value_or("voter");
  return kind == "voter" || kind == "promotable";
}

int add_member(const Options& options) {
  if (!asks_for_voter(options)) return report_usage(only_voters);
  say(options,
      fmt::format("Adding a replica of queue {}, and of the other queues in its group, on {} ...",
                  options.arguments[0], options.arguments[1]));
  return steer(options, "add", one_queue(options));
}

int delete_member(const Options& options) {
  say(options,
      fmt::format(
          "Removing the replica of queue {}, and of the other queues in its group, from {} ...",
          options.arguments[0], options.arguments[1]));
  return steer(options, "delete", one_queue(options));
}

int grow(const Options& options) {
  if (!asks_for_voter(options)) return report_usage(only_voters);
  const std::string &node = options.arguments[0], &strategy = options.arguments[1];
  if (strategy != "all" && strategy != "even") return report_usage("grow takes NODE all|even");
  say(options, fmt::format("Growing {} queues on {} ...", strategy, node));
  return steer(options, "add", matching(options, {{"node", node}, {"strategy", strategy}}));
}

int shrink(const Options& options) {
  say(options, fmt::format("Shrinking queues on {} ...", options.arguments[0]));
  return steer(options, "delete", {{"node", options.arguments[0]}});
}

int transfer_leadership(const Options& options) {
  say(options,
      fmt::format("Moving the leader of queue {}, and of the other queues in its group, to {} ...",
                  options.arguments[0], options.arguments[1]));
  return steer(options, "lead", one_queue(options));
}

Answer fetch_stream(const Options& options) {
  Answer queue = fetch_queue(options);
  if (!queue || at(*queue, "type") == "stream") return queue;
  return std::unexpected(report(options, exit_software,
                                fmt::format("'{}' is not a stream, but a {} queue",
                                            options.argument(0), display_text(*queue, "type"))));
}

template <int (*command)(const Options&)>
int of_stream(const Options& options) {
  const Answer stream = fetch_stream(options);
  return stream ? command(options) : stream.error();
}

// A stream has nothing that could hang, so this command only chooses a leader.
int restart_stream(const Options& options) {
  const Answer stream = fetch_stream(options);
  if (!stream) return stream.error();
  const auto leader = options.value("--preferred-leader-node");
  if (!leader)
    return tell(options, "The stream runs on " + display_text(*stream, "node"),
                {{"leader", at(*stream, "node")}});
  Options moving = options;
  moving.arguments.push_back(*leader);
  return transfer_leadership(moving);
}

// All that the leader knows about its followers is how far their logs reach.
int show_members(const Options& options, const json::value& number) {
  const Answer groups = fetch(options, "/api/warren/groups");
  if (!groups) return groups.error();
  Table table{{"Node Name", "Raft State", "Membership", "Last Log Index", "Last Written",
               "Last Applied", "Commit Index", "Snapshot Index", "Term"},
              {}};
  for (const json::value& group : items_of(*groups)) {
    if (number.is_null() ? at(group, "kind") != "catalog" : at(group, "group") != number) continue;
    for (const json::value& member : items_at(group, "members")) {
      const bool leads = at(member, "node") == at(group, "leader");
      const char* follows = flag_at(member, "online") ? "follower" : "noproc";
      const std::int64_t last =
          leads ? integer_at(group, "last_entry") : integer_at(member, "match");
      table.rows.push_back({at(member, "node"), leads ? "leader" : follows,
                            flag_at(member, "voter") ? "voter" : "promotable", last, last,
                            std::min(last, integer_at(group, "applied")),
                            std::min(last, integer_at(group, "commit")), at(group, "snapshot"),
                            at(group, "term")});
    }
  }
  return show(options, table, Formatter::pretty_table);
}

int quorum_status(const Options& options) {
  say(options, fmt::format("Status of quorum queue {} on node {} ...", options.argument(0),
                           node_name(options)));
  const Answer queue = fetch_queue(options);
  if (!queue) return queue.error();
  if (!flag_at(*queue, "durable") || flag_at(*queue, "exclusive"))
    return report(
        options, exit_unavailable,
        "the queue is exclusive or not durable, so it is not replicated and has no quorum");
  return show_members(options, at(*queue, "warren_group"));
}

int metadata_store_status(const Options& options) {
  say(options, fmt::format("Metadata store status on node {} ...", node_name(options)));
  return show_members(options, nullptr);
}

constexpr Command replicas_table[] = {
    {"add_member",
     Help("Adds a replica of a queue on a node", "-p shop orders warren@host4",
          "This affects all queues in the same Raft group."),
     "[-p VHOST] [--membership KIND] QUEUE NODE", 2, 2, add_member},
    {"delete_member",
     Help("Removes the replica of a queue from a node", "-p shop orders warren@host4",
          "This affects all queues in the same Raft group."),
     "[-p VHOST] QUEUE NODE", 2, 2, delete_member},
    {"add_replica",
     Help("Adds a replica of a stream on a node", "-p shop events warren@host4",
          "This affects all queues in the same Raft group."),
     "[-p VHOST] STREAM NODE", 2, 2, of_stream<add_member>},
    {"delete_replica",
     Help("Removes the replica of a stream from a node", "-p shop events warren@host4",
          "This affects all queues in the same Raft group."),
     "[-p VHOST] STREAM NODE", 2, 2, of_stream<delete_member>},
    {"grow",
     Help("Adds replicas of many queues on a node", "warren@host4 all",
          "With 'all', every Raft group gets a replica on the node. With 'even', only the groups "
          "with an even number of replicas do."),
     "NODE all|even [--vhost-pattern P] [--queue-pattern P] [--membership KIND] [--errors-only]", 2,
     2, grow},
    {"shrink", Help("Removes the replicas of all queues from a node", "warren@host4"),
     "NODE [--errors-only]", 1, 1, shrink},
    {"transfer_leadership",
     Help("Makes a node the leader of a queue until the next rebalance",
          "-p shop orders warren@host2", "This affects all queues in the same Raft group."),
     "[-p VHOST] QUEUE NODE", 2, 2, transfer_leadership},
    {"restart_stream",
     Help("Shows the leader of a stream, or moves it to another node",
          "-p shop --preferred-leader-node warren@host2 events",
          "The stream itself is not restarted."),
     "[-p VHOST] [--preferred-leader-node NODE] STREAM", 1, 1, restart_stream},
    {"rebalance",
     Help("Evens out the load of the nodes by moving leaders, and optionally queues", "all",
          "Busy queues count by their message rates, and idle queues by number. The queue type has "
          "no effect, because queues of all types share Raft groups."),
     "[all|classic|quorum|stream] [--vhost-pattern P] [--queue-pattern P] [--move-queues] [--plan]",
     0, 1, rebalance},
    {"quorum_status",
     Help("Shows the replicas of a queue and their log positions", "-p shop orders"),
     "[-p VHOST] QUEUE", 1, 1, quorum_status},
    {"metadata_store_status",
     Help("Shows the replicas of the metadata store and their log positions"), "", 0, 0,
     metadata_store_status},
    {"coordinator_status",
     Help("Shows the replicas of the metadata store, which also manages streams"), "", 0, 0,
     metadata_store_status},
};

}  // namespace

std::span<const Command> replica_commands() {
  return replicas_table;
}

}  // namespace warren::ctl
