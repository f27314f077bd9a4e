// status, cluster_status, ping and await_startup. Their JSON has both RabbitMQ's and Warren's keys.
// If both use a key with different shapes, the executable's name selects the shape.
#include <fmt/format.h>

#include <cstdlib>
#include <thread>

#include "broker/base/printable.h"
#include "broker/ctl/command.h"
#include "broker/ctl/commands/archive.h"
#include "broker/ctl/commands/plugins.h"
#include "broker/ctl/node_view.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;
using Clock = std::chrono::steady_clock;

std::string addressee(const Options& options) {
  return options.as_rabbitmq() ? node_name(options) : options.target.text();
}

// Returns the bytes in a unit, or 0 if it is unknown. warrenctl defaults to MiB, RabbitMQ to gb.
double unit_of(std::string_view name) {
  if (name == "MiB") return 1048576;
  if (name == "bytes") return 1;
  if (name == "kb" || name == "kilobytes") return 1e3;
  if (name == "mb" || name == "megabytes") return 1e6;
  return name == "gb" || name == "gigabytes" ? 1e9 : 0;
}

std::string unit_name(const Options& options, bool is_mib) {
  std::string name = options.value("--unit").value_or("gb");
  for (char& letter : name)
    letter = static_cast<char>(letter | 0x20);
  return is_mib && !options.value("--unit") ? "MiB" : name;
}

std::string in_unit(std::int64_t bytes, const std::string& unit) {
  const int digits = unit == "bytes" ? 0 : unit == "MiB" ? 1 : 4;
  return fmt::format("{:.{}f} {}", static_cast<double>(bytes) / unit_of(unit), digits, unit);
}

void print_section(std::string_view heading, const std::string& lines) {
  fmt::print("\n{}\n\n{}\n", heading, lines.empty() ? "(none)" : printable_lines(lines));
}

// Prints the listeners in warrenctl's original format or in RabbitMQ's.
void print_listeners(const Options& options, const json::value& status) {
  const auto plain = [](const json::value& row) {
    return fmt::format("Interface: {}, port: {}, protocol: {}", display_text(row, "ip_address"),
                       display_text(row, "port"), display_text(row, "protocol"));
  };
  const auto of_node = [](const json::value& row) {
    return fmt::format("Node: {}, i{}", display_text(row, "node"), listener_line(row).substr(1));
  };
  const auto full = options.command == "status" ? listener_line : +of_node;
  print_section("Listeners", lines_of(listeners_of(status), options.as_rabbitmq() ? full : +plain));
}

// Scripts written for RabbitMQ assume that any alarm blocks publishers.
void print_alarms(const Options& options, const json::value& status) {
  const auto is_warning = [](const std::string& text) {
    return text.contains("cluster.secret") || text.contains("cluster.tls") ||
           text.contains("certificate");
  };
  json::array alarms, warnings;
  for (const json::value& one : items_at(status, "alarms"))
    (options.as_rabbitmq() && is_warning(cell_text(one)) ? warnings : alarms).push_back(one);
  print_section("Alarms", lines_of(alarms, cell_text));
  if (!warnings.empty()) print_section("Warnings", lines_of(warnings, cell_text));
}

void print_status(const Options& options, const json::value& status) {
  const std::string unit = unit_name(options, !options.as_rabbitmq());
  const auto size = [&](const char* field) { return in_unit(integer_of(at(status, field)), unit); };
  const auto text = [&](const char* field) { return cell_text(at(status, field)); };
  fmt::print("Runtime\n\nOS PID: {}\nUptime (seconds): {}\nServing clients: {}\n", text("pid"),
             text("uptime"),
             flag_at(status, "serving") ? "yes" : "no: " + text("not_serving_reason"));
  fmt::print(
      "Warren version: {0}\nRabbitMQ API level: {1}\nNode name: {2}\nCluster name: {3}\n"
      "Cluster id: {4}\nRabbitMQ version: {1}\nIs under maintenance?: {5}\n",
      text("version"), text("rabbitmq_version"), text("node"), text("cluster_name"),
      text("cluster_id"), text("is_under_maintenance"));
  const auto item = [](const json::value& name) { return " * " + cell_text(name); };
  if (options.as_rabbitmq())
    print_section("Plugins",
                  "Enabled plugins:\n\n" + lines_of(items_at(status, "active_plugins"), item));
  print_section("Data directory", "Node data directory: " + text("data_dir"));
  print_section("Config files", lines_of(items_at(status, "config_files"), item));
  print_section("Log file(s)", lines_of(items_at(status, "log_files"), item));
  print_alarms(options, status);
  if (const std::string lines = options.as_rabbitmq() ? "" : archive_summary(options);
      !lines.empty())
    print_section("Archive", lines);
  print_section("Memory", fmt::format("Total memory used: {}\nMemory high watermark: {}",
                                      size("self.mem_used"), size("self.mem_limit")));
  print_section("File Descriptors",
                fmt::format("Total: {}, limit: {}", text("self.fd_used"), text("self.fd_total")));
  print_section("Free Disk Space",
                fmt::format("Low free disk space watermark: {}\nFree disk space: {}",
                            size("disk_free_limit"), size("disk_free")));
  print_section("Totals",
                fmt::format("Connection count: {}\nQueue count: {}\nVirtual host count: {}",
                            text("totals.connections"), text("totals.queues"),
                            text("totals.virtual_host_count")));
  print_listeners(options, status);
}

json::array files_of(const json::value& status, const char* field) {
  return display_text(status, field).empty() ? json::array() : json::array{at(status, field)};
}

// RabbitMQ writes an empty list if there are no tags.
json::value tags_at(const json::value& status, const char* field) {
  const json::value& tags = at(status, field);
  return tags.is_object() && !tags.get_object().empty() ? tags : json::value(json::array());
}

json::object with_rabbitmqs_keys(const json::value& status, std::size_t vhosts) {
  const json::value& self = at(status, "self");
  const json::value& used = at(self, "mem_used");
  json::object out = status.as_object();
  out.insert({{"pid", std::atoll(display_text(self, "os_pid").c_str())},
              {"os", "Linux"},
              {"uptime", integer_at(self, "uptime") / 1000},
              {"product_name", "Warren"},
              {"product_version", at(status, "version")},
              {"is_under_maintenance", flag_at(self, "being_drained")},
              {"active_plugins", active_plugins(status)},
              {"data_directory", at(status, "data_dir")},
              {"raft_data_directory", display_text(status, "data_dir") + "/store"},
              {"config_files", items_at(self, "config_files")},
              {"log_files", files_of(status, "log_file")},
              {"tags", tags_at(status, "node_tags")},
              {"vm_memory_calculation_strategy", "rss"},
              {"vm_memory_high_watermark_limit", at(self, "mem_limit")},
              {"disk_free_limit", at(self, "disk_free_limit")},
              {"disk_free", at(self, "disk_free")}});
  out["vm_memory_high_watermark_setting"] = json::object{{"absolute", at(self, "mem_limit")}};
  out["memory"] = json::object{{"strategy", "rss"},
                               {"total", json::object{{"rss", used}, {"allocated", used}}}};
  out["file_descriptors"] = json::object{{"total_used", at(self, "fd_used")},
                                         {"total_limit", at(self, "fd_total")},
                                         {"sockets_used", at(self, "sockets_used")},
                                         {"sockets_limit", at(self, "sockets_total")}};
  out["listeners"] = listeners_of(status);
  json::object& totals = out["totals"].as_object();
  totals["connection_count"] = at(status, "totals.connections");
  totals["queue_count"] = at(status, "totals.queues");
  totals["virtual_host_count"] = vhosts;
  return out;
}

int status(const Options& options) {
  if (unit_of(unit_name(options, false)) == 0)
    return report_usage("--unit must be bytes, mb or gb");
  say(options, fmt::format("Status of node {} ...", addressee(options)));
  const Answer own = fetch(options, "/api/warren/status");
  if (!own) return own.error();
  json::object all = with_rabbitmqs_keys(*own, items_of(peek(options, "/api/vhosts")).size());
  if (options.formatter != Formatter::json) {
    print_status(options, all);
    return exit_ok;
  }
  if (options.as_rabbitmq()) all["alarms"] = alarms_of(json::array{at(*own, "self")});
  fmt::print("{}\n", json_text(all));
  return exit_ok;
}

int memory_breakdown(const Options& options) {
  const std::string unit = unit_name(options, false);
  if (unit_of(unit) == 0) return report_usage("--unit must be bytes, mb or gb");
  const std::string name = node_name(options);
  say(options, fmt::format("Reporting memory breakdown on node {}...", name));
  const Answer answer = fetch(options, path_of("nodes", {name, "memory"}));
  if (!answer) return answer.error();
  const json::object* parts = at(*answer, "memory").if_object();
  const auto total = static_cast<double>(integer_of(at(*answer, "memory.total.rss")));
  if (parts == nullptr || total == 0)
    return report(options, exit_unavailable,
                  "the node does not report a memory breakdown: use status to see the total");
  json::object shares;
  for (const auto& [part, value] : *parts) {
    if (!value.is_number()) continue;
    const double share = 100 * value.to_number<double>() / total;
    shares[part] = json::object{{"bytes", value}, {"percentage", share}};
    if (options.formatter != Formatter::json && share > 0)
      fmt::print("{}: {} ({:.2f}%)\n", std::string(part), in_unit(integer_of(value), unit), share);
  }
  if (options.formatter == Formatter::json) fmt::print("{}\n", json_text(shares));
  return exit_ok;
}

// Maps each node that cannot reach some others to the names of those nodes.
json::object partitions_of(const json::array& nodes) {
  json::object partitions;
  for (const json::value& node : nodes)
    if (const json::array& unreachable = items_at(node, "partitions"); !unreachable.empty())
      partitions[display_text(node, "name")] = unreachable;
  return partitions;
}

void print_partitions(const json::object& partitions) {
  json::array lines;
  for (const auto& [node, unreachable] : partitions) {
    std::string names;
    for (const json::value& name : items_of(unreachable))
      names += (names.empty() ? "" : ", ") + display_text(name);
    lines.emplace_back(fmt::format("Node {} cannot communicate with {}", std::string(node), names));
  }
  print_section("Network Partitions", lines_of(lines, cell_text));
}

json::object cluster_json(const json::value& status, const json::array& nodes) {
  json::array all, running;
  json::object versions, cores, maintenance;
  for (const json::value& node : nodes) {
    const std::string name = display_text(node, "name");
    all.emplace_back(name);
    if (!flag_at(node, "running")) continue;
    running.emplace_back(name);
    versions[name] = json::object{{"rabbitmq_name", "Warren"},
                                  {"rabbitmq_version", at(status, "rabbitmq_version")},
                                  {"erlang_version", ""},
                                  {"warren_version", at(node, "warren_version")}};
    cores[name] = at(node, "processors");
    maintenance[name] =
        flag_at(node, "being_drained") ? "marked for maintenance" : "not under maintenance";
  }
  return {{"cluster_name", at(status, "cluster_name")},
          {"cluster_id", at(status, "cluster_id")},
          {"nodes", nodes},
          {"listeners", listeners_of(status)},
          {"disk_nodes", all},
          {"ram_nodes", json::array()},
          {"running_nodes", running},
          {"versions", versions},
          {"cpu_cores", cores},
          {"maintenance_status", maintenance},
          {"alarms", alarms_of(nodes)},
          {"partitions", partitions_of(nodes)}};
}

void print_cluster_tls(const json::value& tls) {
  const json::object* peers = at(tls, "peers").if_object();
  if (peers == nullptr) return;
  json::array lines;
  lines.emplace_back("This node: " + display_text(tls, "mode"));
  if (flag_at(tls, "only_refused"))
    lines.emplace_back(
        "cluster.tls = only is refused until all nodes below show TLS. Plain connections are still "
        "accepted.");
  for (const auto& [node, state] : *peers)
    lines.emplace_back(fmt::format("{}: {}", std::string(node), display_text(state)));
  print_section("TLS between nodes", lines_of(lines, cell_text));
}

void print_cluster_status(const Options& options, const json::value& cluster) {
  fmt::print("Basics\n\nCluster name: {}\nCluster id: {}\n", cell_text(at(cluster, "cluster_name")),
             display_text(cluster, "cluster_id"));
  print_section("Disk Nodes", lines_of(items_at(cluster, "disk_nodes"), cell_text));
  print_section("Running Nodes", lines_of(items_at(cluster, "running_nodes"), cell_text));
  json::array versions, maintenance;
  for (const auto& [node, version] : at(cluster, "versions").as_object())
    versions.emplace_back(
        fmt::format("{}: Warren {}", std::string(node), display_text(version, "warren_version")));
  print_section("Versions", lines_of(versions, cell_text));
  for (const auto& [node, state] : at(cluster, "maintenance_status").as_object())
    maintenance.emplace_back(
        fmt::format("Node: {}, status: {}", std::string(node), display_text(state)));
  print_section("Maintenance status", lines_of(maintenance, cell_text));
  const auto plain = [](const json::value& alarm) {
    return (at(alarm, "resource") == "memory" ? "mem_alarm on node " : "disk_free_alarm on node ") +
           display_text(alarm, "node");
  };
  print_section("Alarms",
                lines_of(items_at(cluster, "alarms"), options.as_rabbitmq() ? alarm_line : +plain));
  print_partitions(at(cluster, "partitions").as_object());
  print_cluster_tls(at(cluster, "cluster_tls"));
  print_listeners(options, cluster);
  print_section("Feature flags",
                lines_of(items_at(cluster, "feature_flags"), [](const json::value& flag) {
                  return fmt::format("Flag: {}, state: {}", display_text(flag, "name"),
                                     display_text(flag, "state"));
                }));
}

json::object by_node(const json::array& rows) {
  json::object nodes;
  for (const json::value& row : rows)
    nodes.emplace(display_text(row, "node"), json::array())
        .first->value()
        .get_array()
        .push_back(row);
  return nodes;
}

int cluster_status(const Options& options) {
  say(options, fmt::format("Cluster status of node {} ...", addressee(options)));
  const Answer own = fetch(options, "/api/warren/status");
  if (!own) return own.error();
  const Answer nodes = fetch(options, "/api/nodes");
  if (!nodes) return nodes.error();
  json::object cluster = cluster_json(*own, items_of(*nodes));
  cluster["feature_flags"] = items_of(peek(options, "/api/feature-flags"));
  if (const json::value tls = at(peek(options, own_node), "cluster_tls"); !tls.is_null())
    cluster["cluster_tls"] = tls;
  const json::value tags = at(peek(options, "/api/global-parameters/cluster_tags"), "value");
  cluster["cluster_tags"] = tags.is_null() ? tags_at(*own, "cluster_tags") : tags;
  if (options.as_rabbitmq())
    if (const json::array all = listeners_of(peek(options, "/api/overview")); !all.empty())
      cluster["listeners"] = all;
  if (options.formatter != Formatter::json) {
    print_cluster_status(options, cluster);
    return exit_ok;
  }
  if (options.as_rabbitmq()) cluster["listeners"] = by_node(cluster["listeners"].get_array());
  fmt::print("{}\n", json_text(cluster));
  return exit_ok;
}

int ping(const Options& options) {
  say(options, fmt::format("Will ping {}. This only checks if its process is running and answers",
                           options.target.text()));
  const auto reply = get(options.target, "/api/warren/ready", options.timeout);
  if (!reply) return report_unreachable(options, reply.error());
  const bool tells = !options.quiet || (options.as_rabbitmq() && !options.has("--silent"));
  return tell(options, tells ? "Ping succeeded" : "");
}

int await_startup(const Options& options) {
  const std::chrono::seconds usual(options.as_rabbitmq() ? 300 : 60);
  const auto deadline = Clock::now() + options.waiting(usual).timeout;
  std::string reason;
  do {
    const auto reply = get(options.target, "/api/warren/ready", std::chrono::seconds(5));
    if (reply && reply->status == 200) return exit_ok;
    reason = reply ? display_text(reply->body, "reason") : reply.error();
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  } while (Clock::now() < deadline);
  return report(
      options, exit_unavailable,
      fmt::format("the node at {} does not serve clients: {}", options.target.text(), reason));
}

constexpr Command status_table[] = {
    {"status",
     Help("Shows the node's version, alarms, memory, disk space and listeners", "--unit mb"),
     "[--unit bytes|mb|gb]", 0, 0, status},
    {"cluster_status",
     Help("Shows the cluster's nodes, versions, alarms and listeners", "--formatter json"), "", 0,
     0, cluster_status},
    {"memory_breakdown", Help("Shows what the node uses its memory for", "--unit mb"),
     "[--unit bytes|mb|gb]", 0, 0, memory_breakdown},
    {"ping",
     Help("Checks that the node's process responds", "",
          "It succeeds even if the node has no quorum, so it is suitable as a liveness probe."),
     "", 0, 0, ping},
    {"await_startup",
     Help("Waits until the node serves clients", "--timeout 120",
          "It waits at most 60 seconds by default, or 300 under the names of RabbitMQ's tools."),
     "", 0, 0, await_startup, Prints::nothing},
};

}  // namespace

std::span<const Command> status_commands() {
  return status_table;
}

}  // namespace warren::ctl
