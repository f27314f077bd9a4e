// status, cluster_status, ping and await_startup. Their JSON has RabbitMQ's keys beside Warren's.
// Where both have a key, each in its own shape, the program's name decides.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>
#include <cstdlib>
#include <thread>

#include "broker/ctl/node_view.h"
#include "broker/ctl/plugins.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;
using Clock = std::chrono::steady_clock;

std::string addressee(const Options& options) {
  return options.as_rabbitmq() ? node_name(options) : options.target.text();
}

// Octets in a unit; 0: there is no such unit. Without one, warrenctl has MiB and RabbitMQ gb.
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

std::string in_unit(std::int64_t octets, const std::string& unit) {
  const int digits = unit == "bytes" ? 0 : unit == "MiB" ? 1 : 4;
  return fmt::format("{:.{}f} {}", static_cast<double>(octets) / unit_of(unit), digits, unit);
}

void print_section(std::string_view heading, const std::string& lines) {
  fmt::print("\n{}\n\n{}\n", heading, lines.empty() ? "(none)" : lines);
}

// As warrenctl has always had them, or as RabbitMQ does.
void print_listeners(const Options& options, const json::value& status) {
  const auto plain = [](const json::value& row) {
    return fmt::format("Interface: {}, port: {}, protocol: {}", text_at(row, "ip_address"),
                       text_at(row, "port"), text_at(row, "protocol"));
  };
  const auto of_node = [](const json::value& row) {
    return fmt::format("Node: {}, i{}", text_at(row, "node"), listener_line(row).substr(1));
  };
  const auto full = options.verb == "status" ? listener_line : +of_node;
  print_section("Listeners", lines_of(listeners_of(status), options.as_rabbitmq() ? full : +plain));
}

// Scripts for RabbitMQ take any alarm for a node that blocks its publishers.
void print_alarms(const Options& options, const json::value& status) {
  json::array alarms, warnings;
  for (const json::value& one : list_at(status, "alarms"))
    (options.as_rabbitmq() && cell_text(one).contains("cluster.secret") ? warnings : alarms)
        .push_back(one);
  print_section("Alarms", lines_of(alarms, cell_text));
  if (!warnings.empty()) print_section("Warnings", lines_of(warnings, cell_text));
}

void print_status(const Options& options, const json::value& status) {
  const std::string unit = unit_name(options, !options.as_rabbitmq());
  const auto size = [&](const char* field) { return in_unit(number_at(status, field), unit); };
  const auto text = [&](const char* field) { return text_at(status, field); };
  fmt::print("Runtime\n\nOS PID: {}\nUptime (seconds): {}\nServing clients: {}\n", text("pid"),
             text("uptime"),
             is_true(status, "serving") ? "yes" : "no: " + text("not_serving_reason"));
  fmt::print(
      "Warren version: {0}\nRabbitMQ API level: {1}\nNode name: {2}\nCluster name: {3}\n"
      "Cluster id: {4}\nRabbitMQ version: {1}\nIs under maintenance?: {5}\n",
      text("version"), text("rabbitmq_version"), text("node"), text("cluster_name"),
      text("cluster_id"), text("is_under_maintenance"));
  print_section("Data directory", "Node data directory: " + text("data_dir"));
  const auto item = [](const json::value& file) { return " * " + cell_text(file); };
  print_section("Config files", lines_of(list_at(status, "config_files"), item));
  print_section("Log file(s)", lines_of(list_at(status, "log_files"), item));
  print_alarms(options, status);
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
  return text_at(status, field).empty() ? json::array() : json::array{at(status, field)};
}

// RabbitMQ writes an empty list where there are none.
json::value tags_at(const json::value& status, const char* field) {
  const json::value& tags = at(status, field);
  return tags.is_object() && !tags.get_object().empty() ? tags : json::value(json::array());
}

json::object with_rabbitmqs_keys(const json::value& status, std::size_t vhosts) {
  const json::value& self = at(status, "self");
  const json::value& used = at(self, "mem_used");
  json::object out = status.as_object();
  out.insert({{"pid", std::atoll(text_at(self, "os_pid").c_str())},
              {"os", "Linux"},
              {"uptime", number_at(self, "uptime") / 1000},
              {"product_name", "Warren"},
              {"product_version", at(status, "version")},
              {"is_under_maintenance", is_true(self, "being_drained")},
              {"active_plugins", active_plugins(status)},
              {"data_directory", at(status, "data_dir")},
              {"raft_data_directory", text_at(status, "data_dir") + "/store"},
              {"config_files", list_at(self, "config_files")},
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
  if (unit_of(unit_name(options, false)) == 0) return report_usage("--unit is bytes, mb or gb");
  say(options, fmt::format("Status of node {} ...", addressee(options)));
  const Answer own = fetch(options, "/api/warren/status");
  if (!own) return own.error();
  json::object all = with_rabbitmqs_keys(*own, list_at(peek(options, "/api/vhosts")).size());
  if (options.formatter != Formatter::json) {
    print_status(options, all);
    return exit_ok;
  }
  if (options.as_rabbitmq()) all["alarms"] = alarms_of(json::array{at(*own, "self")});
  fmt::print("{}\n", json::serialize(all));
  return exit_ok;
}

int memory_breakdown(const Options& options) {
  const std::string unit = unit_name(options, false);
  if (unit_of(unit) == 0) return report_usage("--unit is bytes, mb or gb");
  const std::string name = node_name(options);
  say(options, fmt::format("Reporting memory breakdown on node {}...", name));
  const Answer answer = fetch(options, path_of("nodes", {name, "memory"}));
  if (!answer) return answer.error();
  const json::object* parts = at(*answer, "memory").if_object();
  const auto total = static_cast<double>(number_at(*answer, "memory.total.rss"));
  if (parts == nullptr || total == 0)
    return report(options, exit_unavailable, "the node does not tell: status has the total");
  json::object shares;
  for (const auto& [part, value] : *parts) {
    if (!value.is_number()) continue;
    const double share = 100 * value.to_number<double>() / total;
    shares[part] = json::object{{"bytes", value}, {"percentage", share}};
    if (options.formatter != Formatter::json && share > 0)
      fmt::print("{}: {} ({:.2f}%)\n", std::string(part), in_unit(number_at(value), unit), share);
  }
  if (options.formatter == Formatter::json) fmt::print("{}\n", json::serialize(shares));
  return exit_ok;
}

json::object cluster_json(const json::value& status, const json::array& nodes) {
  json::array all, running;
  json::object versions, cores, maintenance;
  for (const json::value& node : nodes) {
    const std::string name = text_at(node, "name");
    all.emplace_back(name);
    if (!is_true(node, "running")) continue;
    running.emplace_back(name);
    versions[name] = json::object{{"rabbitmq_name", "Warren"},
                                  {"rabbitmq_version", at(status, "rabbitmq_version")},
                                  {"erlang_version", ""},
                                  {"warren_version", at(node, "warren_version")}};
    cores[name] = at(node, "processors");
    maintenance[name] =
        is_true(node, "being_drained") ? "marked for maintenance" : "not under maintenance";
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
          {"partitions", json::object()}};
}

void print_cluster_status(const Options& options, const json::value& cluster) {
  fmt::print("Basics\n\nCluster name: {}\nCluster id: {}\n", text_at(cluster, "cluster_name"),
             text_at(cluster, "cluster_id"));
  print_section("Disk Nodes", lines_of(list_at(cluster, "disk_nodes"), cell_text));
  print_section("Running Nodes", lines_of(list_at(cluster, "running_nodes"), cell_text));
  json::array versions, maintenance;
  for (const auto& [node, version] : at(cluster, "versions").as_object())
    versions.emplace_back(
        fmt::format("{}: Warren {}", std::string(node), text_at(version, "warren_version")));
  print_section("Versions", lines_of(versions, cell_text));
  for (const auto& [node, state] : at(cluster, "maintenance_status").as_object())
    maintenance.emplace_back(
        fmt::format("Node: {}, status: {}", std::string(node), text_at(state)));
  print_section("Maintenance status", lines_of(maintenance, cell_text));
  const auto plain = [](const json::value& alarm) {
    return (at(alarm, "resource") == "memory" ? "mem_alarm on node " : "disk_free_alarm on node ") +
           text_at(alarm, "node");
  };
  print_section("Alarms",
                lines_of(list_at(cluster, "alarms"), options.as_rabbitmq() ? alarm_line : +plain));
  print_section("Network Partitions", "");
  print_listeners(options, cluster);
  print_section(
      "Feature flags", lines_of(list_at(cluster, "feature_flags"), [](const json::value& flag) {
        return fmt::format("Flag: {}, state: {}", text_at(flag, "name"), text_at(flag, "state"));
      }));
}

json::object by_node(const json::array& rows) {
  json::object nodes;
  for (const json::value& row : rows)
    nodes.emplace(text_at(row, "node"), json::array()).first->value().get_array().push_back(row);
  return nodes;
}

int cluster_status(const Options& options) {
  say(options, fmt::format("Cluster status of node {} ...", addressee(options)));
  const Answer own = fetch(options, "/api/warren/status");
  if (!own) return own.error();
  const Answer nodes = fetch(options, "/api/nodes");
  if (!nodes) return nodes.error();
  json::object cluster = cluster_json(*own, list_at(*nodes));
  cluster["feature_flags"] = list_at(peek(options, "/api/feature-flags"));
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
  fmt::print("{}\n", json::serialize(cluster));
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
    reason = reply ? text_at(reply->body, "reason") : reply.error();
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  } while (Clock::now() < deadline);
  return report(
      options, exit_unavailable,
      fmt::format("the node at {} does not serve clients: {}", options.target.text(), reason));
}

constexpr Verb verbs[] = {
    {"status", "What this node is and does", "[--unit bytes|mb|gb]", 0, 0, status},
    {"cluster_status", "The cluster's nodes, versions, alarms and listeners", "", 0, 0,
     cluster_status},
    {"memory_breakdown", "What the node's memory holds", "[--unit bytes|mb|gb]", 0, 0,
     memory_breakdown},
    {"ping", "Does the node answer?", "", 0, 0, ping},
    {"await_startup", "Waits until the node serves clients, at most the timeout", "", 0, 0,
     await_startup, Prints::nothing},
};

}  // namespace

std::span<const Verb> status_verbs() {
  return verbs;
}

}  // namespace warren::ctl
