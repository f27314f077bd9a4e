#include "broker/ctl/placement/steering.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <map>

#include "broker/base/pattern.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

constexpr int looks_a_request = 25;

bool has(const json::value& array, const json::value& item) {
  return std::ranges::count(array.as_array(), item) != 0;
}

// Prints what RabbitMQ's tools print instead of `groups`: the queues, or how many each node leads.
int show_queues(const Options& options, const Table& groups, bool by_leader) {
  const Answer queues = fetch(options, "/api/queues");
  if (!queues) return queues.error();
  const auto vhosts = Pattern::compile_or_nothing(options.value("--vhost-pattern").value_or(".*"));
  const auto names = Pattern::compile_or_nothing(options.value("--queue-pattern").value_or(".*"));
  Table table{{"vhost", "name", "size", "result"}, {}};
  std::map<std::string, std::array<int, 2>> led;  // queues and streams
  for (const json::value& queue : items_of(*queues)) {
    const auto group = std::ranges::find(groups.rows, at(queue, "warren_group"),
                                         [](const auto& row) -> const auto& { return row[0]; });
    if (group == groups.rows.end() || !vhosts.found_in(display_text(queue, "vhost")) ||
        !names.found_in(display_text(queue, "name")))
      continue;
    table.rows.push_back(
        {at(queue, "vhost"), at(queue, "name"), items_of((*group)[2]).size(), "ok"});
    ++led[cell_text((*group)[1])][at(queue, "type") == "stream"];
  }
  if (!by_leader) return show(options, table);
  table = {{"Node name", "Number of quorum queues", "Number of streams"}, {}};
  for (const auto& [node, counts] : led)
    table.rows.push_back({json::value(node), counts[0], counts[1]});
  return show(options, table, Formatter::pretty_table);
}

}  // namespace

json::object matching(const Options& options, json::object asked) {
  if (const auto pattern = options.value("--vhost-pattern")) asked["vhost_pattern"] = *pattern;
  if (const auto pattern = options.value("--queue-pattern")) asked["queue_pattern"] = *pattern;
  return asked;
}

std::expected<Table, int> await_groups(const Options& options, const std::string& what,
                                       const json::object& asked, const json::value& numbers) {
  const std::string path = "/api/warren/copies/" + what;
  const auto is_done = [&](const json::value& meant, const json::value& leader) {
    if (what == "delete" && has(meant.at("members"), asked.at("node"))) return false;
    if (what == "lead") return leader == asked.at("node");
    const bool moves_replicas = what == "add" || what == "delete";
    return meant.at("settled") == true &&
           (moves_replicas || meant.at("leader") == "" || meant.at("leader") == leader);
  };
  Table table{{"group", "leader", "members"}, {}};
  int looks = 0;
  Answer again;
  const int code = await(options, [&]() -> std::string {
    // Repeat the request: leaders expedite moves for a few seconds only, and the named node may
    // have stopped since.
    if (++looks % looks_a_request == 0 && !(again = post(options, path, asked))) return "";
    const json::value replicas = peek(options, "/api/warren/copies"),
                      groups = peek(options, "/api/warren/groups");
    if (!replicas.is_array() || !groups.is_array()) return no_answer;
    std::map<std::string, json::value> leaders;
    for (const json::value& group : groups.get_array())
      leaders[cell_text(group.at("group"))] = group.at("leader");
    table.rows.clear();
    for (const json::value& meant : replicas.get_array())
      if (const json::value& leader = leaders[cell_text(meant.at("group"))];
          has(numbers, meant.at("group")) && is_done(meant, leader))
        table.rows.push_back({meant.at("group"), leader, meant.at("members")});
    const std::size_t all = items_of(numbers).size();
    return table.rows.size() == all
               ? ""
               : fmt::format("{} of {} groups are done", table.rows.size(), all);
  });
  if (!again) return std::unexpected(again.error());
  if (code != exit_ok) return std::unexpected(code);
  return table;
}

int show_groups(const Options& options, const std::string& what, const Table& groups) {
  if (options.has("--errors-only") || options.command == "post_upgrade") return exit_ok;
  return options.as_rabbitmq() ? show_queues(options, groups, what == "rebalance")
                               : show(options, groups);
}

int steer(const Options& options, const std::string& what, const json::object& asked) {
  const Answer begun = post(options, "/api/warren/copies/" + what, asked);
  if (!begun) return begun.error();
  const auto groups = await_groups(options, what, asked, begun->at("groups"));
  if (!groups) return groups.error();
  if (options.as_rabbitmq() && asked.contains("queue")) return tell(options, "");
  return show_groups(options, what, *groups);
}

}  // namespace warren::ctl
