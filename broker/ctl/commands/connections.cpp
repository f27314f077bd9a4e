// The commands that close connections.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/serialize.hpp>
#include <cstdio>
#include <set>
#include <thread>

#include "broker/ctl/command.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

Call closing_call(const Options& options, const std::string& name) {
  return {"DELETE", path_of("connections", {name}) + "?reason=" + escape(options.arguments.back()),
          ""};
}

std::string node_in(const std::string& warning) {
  return warning.substr(0, warning.find(" did not answer"));
}

std::set<std::string> down_nodes(const Options& options) {
  std::set<std::string> names;
  const boost::json::value nodes = peek(options, "/api/nodes?columns=name,running");
  for (const boost::json::value& node : items_of(nodes))
    if (display_text(node, "running") == "false") names.insert(display_text(node, "name"));
  return names;
}

// Returns false unless these nodes will close their matching connections when they are back.
bool close_on_return(const Options& options, const std::set<std::string>& nodes,
                     std::string_view field, const std::string& value) {
  const boost::json::object body{{"nodes", boost::json::array(nodes.begin(), nodes.end())},
                                 {field, value},
                                 {"reason", options.arguments.back()}};
  const auto reply =
      ask(options.target, {"POST", "/api/warren/missed-closings", boost::json::serialize(body)},
          options.timeout);
  return reply && reply->status == 204;
}

// Closes the connections whose `field` has that value. One that has already closed counts too.
int close_many(const Options& options, std::string_view field, const std::string& value) {
  // This comes first, so that a node that returns meanwhile is included. One that is declared dead
  // keeps its clients if it is only cut off, which cannot be told from a machine that is off.
  const std::set<std::string> down =
      field == "node" ? std::set<std::string>() : down_nodes(options);
  std::set<std::string> warnings, of_closings;
  const Answer all = request(options, {"GET", "/api/connections", ""}, {}, warnings);
  if (!all) return all.error();
  const std::int64_t limit = options.number("--limit", 0);
  const std::chrono::milliseconds delay(options.number("--per-connection-delay", 0));
  std::int64_t closed = 0;
  for (const boost::json::value& connection : items_of(*all)) {
    if (display_text(connection, field) != value || (limit > 0 && closed == limit)) continue;
    if (closed++ > 0) std::this_thread::sleep_for(delay);
    const Call call = closing_call(options, display_text(connection, "name"));
    if (const int code = code_of(request(options, call, {"gone", exit_ok}, of_closings)))
      return code;
  }
  // Unlike the listing, a request to close also names the nodes that are declared dead.
  for (const std::string& warning : of_closings)
    if (!down.contains(node_in(warning))) warnings.insert(warning);
  if (limit > 0 && closed == limit) warnings.clear();
  std::set<std::string> silent, missed = down;
  for (const std::string& warning : warnings)
    if (field != "node" || node_in(warning) == value) silent.insert(node_in(warning));
  missed.insert(silent.begin(), silent.end());
  const std::string_view next = !missed.empty() && limit == 0 && field != "node" &&
                                        close_on_return(options, missed, field, value)
                                    ? "They are closed when the node is back"
                                    : "Run the command again when the node is back";
  for (const std::string& node : down)
    if (!silent.contains(node))
      fmt::print(stderr,
                 "Warning: {} is down. If it only hangs or is cut off, its connections are still "
                 "open. {}\n",
                 cell_text(boost::json::value(node)), next);
  if (!silent.empty())
    return report(
        options, exit_unavailable,
        fmt::format("{} connections were closed, but others may still be open: {} did not "
                    "answer. {}",
                    closed, fmt::join(silent, " and "), next));
  return tell(options, fmt::format("Closed {} connections", closed), {{"closed", closed}});
}

int close_connection(const Options& options) {
  say(options, fmt::format("Closing connection {}, reason: {} ...", options.argument(0),
                           options.argument(1)));
  const std::string& name = options.argument(0);
  return code_of(request_with_warnings(options, closing_call(options, name),
                                       {"there is no such connection: " + name}));
}

int close_all_connections(const Options& options) {
  if (options.number("--limit", 0) < 0 || options.number("--per-connection-delay", 0) < 0)
    return report_usage("--limit and --per-connection-delay must not be negative");
  const std::string& reason = options.argument(0);
  if (!options.has("--global")) {
    say(options,
        fmt::format("Closing all connections in vhost {}, reason: {}...", options.vhost, reason));
    return close_many(options, "vhost", options.vhost);
  }
  const Answer node = fetch(options, own_node);
  if (!node) return node.error();
  const std::string name = display_text(*node, "name");
  say(options, fmt::format("Closing all connections to node {} (across all vhosts), reason: {}...",
                           name, reason));
  return close_many(options, "node", name);
}

int close_all_user_connections(const Options& options) {
  say(options, fmt::format("Closing connections of user {}, reason: {}...", options.argument(0),
                           options.argument(1)));
  return close_many(options, "user", options.argument(0));
}

constexpr Command connections_table[] = {
    {"close_connection",
     Help("Closes one connection, on any node", "'10.0.0.7:51234 -> 10.0.0.1:5672' maintenance",
          "NAME is the name or pid that list_connections shows. REASON is sent to the client."),
     "NAME REASON", 2, 2, close_connection, Prints::nothing},
    {"close_all_connections",
     Help("Closes all connections of a virtual host, or of the node", "-p shop maintenance",
          "REASON is sent to the clients."),
     "[-p VHOST] [--global] [--limit N] [--per-connection-delay N] REASON", 1, 1,
     close_all_connections},
    {"close_all_user_connections",
     Help("Closes all connections of a user", "anna 'password changed'",
          "REASON is sent to the clients."),
     "USER REASON", 2, 2, close_all_user_connections},
};

}  // namespace

std::span<const Command> connection_commands() {
  return connections_table;
}

}  // namespace warren::ctl
