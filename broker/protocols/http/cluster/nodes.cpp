#include "broker/protocols/http/cluster/nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "broker/config/plugins/all_plugins.h"
#include "broker/inspect/inspector.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/messaging/arguments.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/stats.h"
#include "broker/routing/binding_table.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

bool serves_metrics(const inspect::Listener& listener) {
  return listener.protocol.ends_with("/prometheus");
}

bool has_tls(const inspect::Listener& listener) {
  return listener.protocol.ends_with("/ssl") || listener.protocol.starts_with("https");
}

json::array certificates_json(const std::vector<inspect::Certificate>& certificates) {
  json::array out;
  for (const inspect::Certificate& one : certificates)
    out.push_back(json::object{{"protocol", one.protocol},
                               {"file", one.file},
                               {"subject", one.subject},
                               {"issuer", one.issuer},
                               {"validity", one.validity}});
  return out;
}

// Counters of Erlang and of RabbitMQ's stores, reported as 0. Collectors reject a node without
// them.
constexpr std::array absent_counts{"proc_used",
                                   "gc_num",
                                   "gc_bytes_reclaimed",
                                   "io_read_count",
                                   "io_read_bytes",
                                   "io_read_avg_time",
                                   "io_write_count",
                                   "io_write_bytes",
                                   "io_write_avg_time",
                                   "io_sync_count",
                                   "io_sync_avg_time",
                                   "io_seek_count",
                                   "io_seek_avg_time",
                                   "io_reopen_count",
                                   "mnesia_ram_tx_count",
                                   "mnesia_disk_tx_count",
                                   "msg_store_read_count",
                                   "msg_store_write_count",
                                   "queue_index_write_count",
                                   "queue_index_read_count"};

constexpr std::array absent_memory{"connection_channels",
                                   "connection_other",
                                   "quorum_queue_dlx_procs",
                                   "stream_queue_replica_reader_procs",
                                   "stream_queue_coordinator_procs",
                                   "plugins",
                                   "metadata_store",
                                   "other_proc",
                                   "metrics",
                                   "mgmt_db",
                                   "quorum_ets",
                                   "mnesia",
                                   "metadata_store_ets",
                                   "other_ets",
                                   "binary",
                                   "msg_index",
                                   "atom",
                                   "allocated_unused",
                                   "reserved_unallocated"};

// Erlang's default. It must not be 0, because alerts divide proc_used by it.
constexpr std::uint64_t proc_total = 1'048'576;

// Reports the names of the RabbitMQ plugins whose features this node provides.
void put_applications(json::object& out, const inspect::MoreOfNode& more) {
  std::vector<std::string> plugins{"rabbitmq_management"};
  if (std::ranges::any_of(more.listeners, serves_metrics))
    plugins.emplace_back("rabbitmq_prometheus");
  for (const inspect::Listener& listener : more.listeners)
    if (const config::Plugin* plugin = config::plugin_of_listener(listener.protocol))
      if (std::ranges::count(plugins, plugin->name) == 0) plugins.emplace_back(plugin->name);
  out["enabled_plugins"] = texts_json(plugins);
  plugins.insert(plugins.begin(), "rabbit");
  json::array applications, mechanisms;
  for (const std::string& name : plugins)
    applications.push_back(json::object{
        {"name", name}, {"description", "Warren"}, {"version", more.rabbitmq_version}});
  for (const std::string& name : more.mechanisms)
    mechanisms.push_back(
        json::object{{"name", name}, {"description", "SASL " + name}, {"enabled", true}});
  out["applications"] = std::move(applications);
  out["auth_mechanisms"] = std::move(mechanisms);
  out["exchange_types"] = exchange_types_json();
  out["contexts"] = contexts_json(more.listeners);
  out["rabbitmq_version"] = more.rabbitmq_version;
  put_runtime_versions(out);
}

json::object sampled_json(const inspect::Node& node, const Stats& stats) {
  json::object out = node_json(node);
  if (!stats.on) return out;
  using enum metrics::Resource;
  const metrics::Moments& moments = stats.sampling.resources;
  for (const auto& [name, kind] : {std::pair("mem_used", memory), std::pair("disk_free", disk_free),
                                   std::pair("fd_used", files), std::pair("sockets_used", sockets),
                                   std::pair("context_switches", context_switches)})
    if (!node.more.resources.empty())
      put_count(out, name, node.more.resources, kind, moments);
    else if (node.more.resources.recorded.unsent)
      out[std::string(name) + "_details"] = details_json(node.more.resources, moments, kind);
  if (!node.running) return out;
  for (const char* name : absent_counts)
    put_zero(out, name, moments);
  put_churn(out, node.more.churn, stats.sampling.flow);
  return out;
}

// The parts add up to the resident memory.
awaitable<json::object> memory_parts(inspect::Inspector& inspector, inspect::Node node) {
  inspect::QueueMemory queues;
  for (const auto& some : co_await collect<inspect::QueueMemory>(inspector, ""))
    if (some.node == node.name) {
      queues.classic += some.classic;
      queues.quorum += some.quorum;
      queues.stream += some.stream;
    }
  std::uint64_t input = 0, output = 0;
  for (const auto& connection : co_await collect<inspect::Connection>(inspector, ""))
    if (connection.node == node.name) {
      input += connection.more.input_octets;
      output += connection.unsent_octets;
    }
  json::object parts;
  std::uint64_t left = node.memory_used;
  for (const auto& [name, bytes] :
       {std::pair("code", node.more.mapped_octets), std::pair("queue_procs", queues.classic),
        std::pair("quorum_queue_procs", queues.quorum),
        std::pair("stream_queue_procs", queues.stream), std::pair("connection_readers", input),
        std::pair("connection_writers", output), std::pair("other_system", node.memory_used)}) {
    parts[name] = std::min(bytes, left);
    left -= std::min(bytes, left);
  }
  for (const char* name : absent_memory)
    parts[name] = std::uint64_t{0};
  co_return parts;
}

awaitable<json::value> memory_json(inspect::Inspector& inspector, inspect::Node node,
                                   bool relative) {
  if (!node.running || node.memory_used == 0) co_return json::value("not_available");
  json::object parts = co_await memory_parts(inspector, node);
  const std::uint64_t all = node.memory_used;
  if (relative) {
    for (auto& part : parts)
      part.value() = (part.value().get_uint64() * 100 + all - 1) / all;
    parts["total"] = 100;
  } else {
    parts["strategy"] = "rss";
    parts["total"] = json::object{{"rss", all}, {"allocated", all}, {"erlang", all}};
  }
  co_return json::value(std::move(parts));
}

awaitable<Response> get_nodes(inspect::Inspector& inspector, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const auto stats = Stats::of(request, runtime::wall_ms_now());
  if (!stats) co_return stats.error();
  const bool one = request.part.contains("name");
  const inspect::Scope scope("", stats->sampling);
  const auto nodes = co_await collect<inspect::Node>(inspector, scope);
  const auto partitions = co_await collect<inspect::Partition>(inspector, "");
  json::array rows;
  for (const inspect::Node& node : nodes) {
    if (one && node.name != request.at("name")) continue;
    json::object row = sampled_json(node, *stats);
    row["partitions"] = partitions_json(partitions, node.name);
    if (one && request.query_value("memory") == "true") {
      json::value memory = co_await memory_json(inspector, node, false);
      row["memory"] = std::move(memory);
    }
    rows.push_back(std::move(row));
  }
  if (one) co_return one_response(request, rows);
  co_return list_response(request, std::move(rows));
}

awaitable<Response> get_node_memory(inspect::Inspector& inspector, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const inspect::Scope scope("", inspect::Sampling());
  const auto nodes = co_await collect<inspect::Node>(inspector, scope);
  const auto node = std::ranges::find(nodes, request.at("name"), &inspect::Node::name);
  if (node == nodes.end()) co_return not_found();
  json::value memory = co_await memory_json(inspector, *node, request.path.back() == "relative");
  co_return Response{200, json::object{{"memory", std::move(memory)}}};
}

}  // namespace

json::object node_json(const inspect::Node& node) {
  json::object out{{"name", node.name},
                   {"type", "disc"},
                   {"running", node.running},
                   {"partitions", json::array()},
                   {"cluster_links", json::array()},
                   {"applications", json::array()},
                   {"contexts", json::array()},
                   {"being_drained", node.drained.unsent},
                   {"rates_mode", "basic"},
                   {"warren_id", node.id.value},
                   {"warren_address", node.address},
                   {"warren_incarnation", node.incarnation.value},
                   {"warren_dead", node.dead}};
  if (!node.running) return out;
  out["os_pid"] = std::to_string(node.os_pid);
  out["uptime"] = node.uptime_ms;
  out["mem_used"] = node.memory_used;
  out["mem_limit"] = node.memory_limit;
  out["mem_alarm"] = node.memory_alarm;
  out["mem_calculation_strategy"] = "rss";
  out["disk_free"] = node.disk_free;
  out["disk_free_limit"] = node.disk_free_limit;
  out["disk_free_alarm"] = node.disk_alarm;
  out["fd_used"] = node.fd_used;
  out["fd_total"] = node.fd_total;
  out["sockets_used"] = node.more.connections;
  out["sockets_total"] = node.fd_total;
  out["proc_used"] = 0;
  out["proc_total"] = proc_total;
  out["run_queue"] = 0;
  out["processors"] = node.processors;
  out["warren_version"] = node.version;
  out["db_dir"] = node.more.data_dir;
  out["log_files"] = texts_json(node.more.log_files);
  out["config_files"] = texts_json(node.more.config_files);
  out["net_ticktime"] = node.more.silence_ms / 1000;
  if (const auto& certificates = node.more.certificates.unsent; !certificates.empty())
    out["certificates"] = certificates_json(certificates);
  put_applications(out, node.more);
  return out;
}

json::array partitions_json(const std::vector<inspect::Partition>& all, const std::string& node) {
  json::array names;
  for (const inspect::Partition& partition : all)
    if (partition.node == node) names.emplace_back(partition.unreachable);
  return names;
}

json::array listeners_json(const std::vector<inspect::Listener>& listeners) {
  json::array out;
  for (const auto& listener : listeners) {
    out.push_back(json::object{{"node", listener.node},
                               {"protocol", listener.protocol},
                               {"ip_address", listener.address},
                               {"port", listener.port},
                               {"tls", has_tls(listener)},
                               {"socket_opts", json::object()}});
  }
  return out;
}

// The web UI offers these types, so the one that only federation links declare is left out.
json::array exchange_types_json() {
  json::array out;
  for (std::string_view name : routing::exchange_type_names)
    if (routing::exchange_type_of(name) != routing::ExchangeType::federation_upstream)
      out.push_back(json::object{
          {"name", name}, {"description", fmt::format("{} exchange", name)}, {"enabled", true}});
  return out;
}

json::array contexts_json(const std::vector<inspect::Listener>& listeners) {
  json::array out;
  for (const inspect::Listener& listener : listeners)
    if (listener.protocol.starts_with("http") && !config::plugin_of_listener(listener.protocol))
      out.push_back(json::object{{"node", listener.node},
                                 {"description", !serves_metrics(listener) ? "RabbitMQ Management"
                                                                           : "RabbitMQ Prometheus"},
                                 {"path", "/"},
                                 {"ip", listener.address},
                                 {"port", std::to_string(listener.port)},
                                 {"ssl_opts", json::array()}});
  return out;
}

void put_runtime_versions(json::object& into) {
  into["erlang_version"] = "0.0.0";
  into["erlang_full_version"] = "none: Warren is written in C++";
  into["crypto_lib_version"] = "OpenSSL";
}

std::span<const Route> node_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "nodes", get_nodes, Access::login},
      {"GET", "nodes/:name", get_nodes, Access::login},
      {"GET", "nodes/:name/memory", get_node_memory, Access::login},
      {"GET", "nodes/:name/memory/relative", get_node_memory, Access::login},
  });
  return routes;
}

}  // namespace warren::http
