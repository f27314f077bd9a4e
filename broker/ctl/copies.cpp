#include "broker/ctl/copies.h"

#include <fmt/format.h>
#include <algorithm>
#include <map>

#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

constexpr int looks_a_request = 25;

bool has(const json::value& array, const json::value& item) {
  return std::ranges::count(array.as_array(), item) != 0;
}

json::object one_queue(const Options& options) {
  return {
      {"vhost", options.vhost}, {"queue", options.arguments[0]}, {"node", options.arguments[1]}};
}

json::object matching(const Options& options, json::object asked) {
  if (!options.vhost_pattern.empty()) asked["vhost_pattern"] = options.vhost_pattern;
  if (!options.queue_pattern.empty()) asked["queue_pattern"] = options.queue_pattern;
  return asked;
}

// Asks, waits until the groups are as meant, and lists them.
int steer(const Options& options, const std::string& what, json::object asked) {
  const std::string path = "/api/warren/copies/" + what;
  const Answer begun = post(options, path, asked);
  if (!begun) return begun.error();
  const auto is_done = [&](const json::value& meant, const json::value& leader) {
    if (what == "delete" && has(meant.at("members"), asked["node"])) return false;
    if (what == "lead") return leader == asked["node"];
    const bool moves_copies = what == "add" || what == "delete";
    return meant.at("settled") == true &&
           (moves_copies || meant.at("leader") == "" || meant.at("leader") == leader);
  };
  Table table{{"group", "leader", "members"}, {}};
  int looks = 0;
  Answer again;
  const int code = await(options, [&]() -> std::string {
    // Leaders hurry for some seconds only; and the node that was named may have stopped since.
    if (++looks % looks_a_request == 0 && !(again = post(options, path, asked))) return "";
    const json::value copies = peek(options, "/api/warren/copies"),
                      groups = peek(options, "/api/warren/groups");
    if (!copies.is_array() || !groups.is_array()) return no_answer;
    std::map<std::string, json::value> leaders;
    for (const json::value& group : groups.get_array())
      leaders[cell_text(group.at("group"))] = group.at("leader");
    table.rows.clear();
    for (const json::value& meant : copies.get_array())
      if (const json::value& leader = leaders[cell_text(meant.at("group"))];
          has(begun->at("groups"), meant.at("group")) && is_done(meant, leader))
        table.rows.push_back({meant.at("group"), leader, meant.at("members")});
    const std::size_t all = begun->at("groups").as_array().size();
    return table.rows.size() == all
               ? ""
               : fmt::format("{} of {} groups are done", table.rows.size(), all);
  });
  if (!again) return again.error();
  if (code == exit_ok && !options.errors_only)
    fmt::print("{}", format_table(table, options.formatter, options.headers));
  return code;
}

}  // namespace

int add_member(const Options& options) {
  say(options, fmt::format("Adding a copy of queue {}, and of the others in its group, on {} ...",
                           options.arguments[0], options.arguments[1]));
  return steer(options, "add", one_queue(options));
}

int delete_member(const Options& options) {
  say(options,
      fmt::format("Removing the copy of queue {}, and of the others in its group, from {} ...",
                  options.arguments[0], options.arguments[1]));
  return steer(options, "delete", one_queue(options));
}

int grow(const Options& options) {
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
  say(options, fmt::format("Giving the lead of queue {}, and of the others in its group, to {} ...",
                           options.arguments[0], options.arguments[1]));
  return steer(options, "lead", one_queue(options));
}

// Queues of all types share their groups, so the type chooses nothing.
int rebalance(const Options& options) {
  const std::string type = options.arguments.empty() ? "all" : options.arguments[0];
  if (type != "all" && type != "quorum" && type != "classic" && type != "stream")
    return report_usage("rebalance takes all|classic|quorum|stream");
  say(options, "Spreading the leaders over the nodes ...");
  return steer(options, "rebalance", matching(options, {}));
}

}  // namespace warren::ctl
