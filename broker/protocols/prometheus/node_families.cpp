#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>
#include <utility>

#include "broker/catalog/backup_parameters.h"
#include "broker/metrics/header_refusals.h"
#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

using enum Type;

void add_identity(Page& page, const Readings& readings) {
  page.begin_common();
  const NodeReading& node = readings.node;
  page.add_samples(
      {"rabbitmq_build_info", untyped, "Always 1; the labels give the versions of the broker"},
      [&node](Text& text) {
        text.label("rabbitmq_version", node.rabbitmq_version)
            .label("prometheus_plugin_version", node.rabbitmq_version)
            .label("prometheus_client_version", "none")
            .label("erlang_version", "none")
            .label("product_name", "Warren")
            .label("product_version", node.self.version)
            .sample(1);
      });
  const auto identity = [&readings, view = page.scrape().view](Text& text) {
    const catalog::Snapshot& catalog = *readings.catalog;
    text.label("rabbitmq_node", readings.node.self.name)
        .label("rabbitmq_cluster", catalog.cluster_name())
        .label("rabbitmq_cluster_permanent_id",
               fmt::format("rabbitmq-cluster-id-{:016x}", catalog.cluster_id()))
        .label("rabbitmq_endpoint", name_of(view))
        .sample(1);
  };
  page.add_samples({"rabbitmq_identity_info", untyped,
                    "Always 1; the labels identify this node and its cluster"},
                   identity);
}

void add_process(Page& page, const NodeReading& node) {
  const inspect::Node& self = node.self;
  const auto add = [&page](std::string_view name, std::string_view help, std::uint64_t value) {
    page.add({name, gauge, help}, static_cast<double>(value));
  };
  page.begin_family("node_coarse_metrics");
  add("rabbitmq_process_open_fds", "Open file descriptors", self.fd_used);
  add("rabbitmq_process_open_tcp_sockets", "Open AMQP sockets", node.sockets);
  add("rabbitmq_process_resident_memory_bytes", "Resident memory of the process", self.memory_used);
  add("rabbitmq_disk_space_available_bytes", "Free space on the disk of the data directory",
      self.disk_free);
  page.begin_family("node_metrics");
  add("rabbitmq_process_max_fds", "Maximum number of open file descriptors", self.fd_total);
  add("rabbitmq_process_max_tcp_sockets", "Maximum number of AMQP connections on this node",
      node.most_sockets);
  add("rabbitmq_resident_memory_limit_bytes", "Resident memory above which publishers are blocked",
      self.memory_limit);
  add("rabbitmq_disk_space_available_limit_bytes",
      "Free disk space below which publishers are blocked", self.disk_free_limit);
  page.add({"rabbitmq_erlang_uptime_seconds", gauge, "Time since this node started"},
           static_cast<double>(self.uptime_ms) / 1000);
}

void add_heap(Page& page, const NodeReading& node) {
  page.add({"warren_index_memory_bytes", gauge,
            "Memory for the index of stored messages, which the default watermark follows"},
           static_cast<double>(node.index_bytes));
  if (!node.heap) return;
  page.add({"warren_heap_bytes", gauge,
            "Memory that this process has allocated and not freed, including its caches"},
           static_cast<double>(node.heap->bytes));
  page.add({"warren_heap_blocks", gauge, "Allocations that this process has not freed"},
           static_cast<double>(node.heap->blocks));
}

void add_certificates(Page& page, const NodeReading& node) {
  page.add({"warren_certificate_alarm", gauge,
            "1 while a certificate or a required revocation list is outside its validity period, "
            "or cannot be reloaded"},
           node.certificate_alarm);
  std::map<std::pair<std::string, std::string>, std::int64_t> earliest;
  for (const inspect::Certificate& one : node.certificates) {
    std::int64_t& time =
        earliest.try_emplace({one.protocol, one.file}, one.not_after_s).first->second;
    time = std::min(time, one.not_after_s);
  }
  if (earliest.empty()) return;
  page.add_samples({"warren_certificate_expiry_timestamp_seconds", gauge,
                    "When the first certificate that was loaded from a file expires, as Unix time"},
                   [earliest](Text& text) {
                     for (const auto& [source, time] : earliest)
                       text.label("protocol", source.first)
                           .label("file", source.second)
                           .sample(static_cast<double>(time));
                   });
}

void add_auth_backends(Page& page, const NodeReading& node) {
  page.add_samples({"warren_auth_backend_unavailable", gauge,
                    "1 if the latest request to the server of an authentication back end has "
                    "failed, less than a minute ago"},
                   [&node](Text& text) {
                     for (const auto& [name, backend] : node.auth_backends)
                       text.label("backend", name).sample(backend.is_unavailable);
                   });
  page.add_samples({"warren_auth_backend_failures_total", counter,
                    "Requests that the server of an authentication back end has not answered"},
                   [&node](Text& text) {
                     for (const auto& [name, backend] : node.auth_backends)
                       text.label("backend", name).sample(static_cast<double>(backend.failures));
                   });
}

void add_revocation_lists(Page& page, const NodeReading& node) {
  struct File {
    std::int64_t next_update_s = INT64_MAX;
    bool is_due = false;
  };
  std::map<std::pair<std::string, std::string>, File> files;
  for (const inspect::RevocationList& list : node.revocation_lists) {
    File& file = files[{list.protocol, list.file}];
    file = {std::min(file.next_update_s, list.next_update_s), file.is_due || list.is_due};
  }
  if (files.empty()) return;
  const auto samples_of = [&files](auto field) {
    return [files, field](Text& text) {
      for (const auto& [source, file] : files)
        text.label("protocol", source.first)
            .label("file", source.second)
            .sample(static_cast<double>(file.*field));
    };
  };
  page.add_samples(
      {"warren_crl_expiry_timestamp_seconds", gauge,
       "When the first revocation list that was loaded from a file expires, as Unix time"},
      samples_of(&File::next_update_s));
  page.add_samples({"warren_crl_expiring", gauge,
                    "1 while a revocation list in the file is near its end or has expired"},
                   samples_of(&File::is_due));
}

void add_health(Page& page, const NodeReading& node) {
  if (!page.begin_totals()) return;
  page.add({"rabbitmq_alarms_memory_used_watermark", untyped, "1 while the memory alarm is on"},
           node.self.memory_alarm);
  page.add({"rabbitmq_alarms_free_disk_space_watermark", untyped, "1 while the disk alarm is on"},
           node.self.disk_alarm);
  page.add({"rabbitmq_alarms_file_descriptor_limit", untyped,
            "1 while this node is at its limit of AMQP connections"},
           node.sockets >= node.most_sockets);
  page.add({"rabbitmq_unreachable_cluster_peers_count", gauge,
            "Cluster members that this node cannot reach"},
           static_cast<double>(node.unreachable_peers));
  page.add({"warren_members_without_pod", gauge,
            "Members whose pods are missing from the end of their Kubernetes StatefulSet"},
           static_cast<double>(node.members_without_pod));
  page.add({"warren_serving", gauge, "1 if this node is ready for clients"}, node.serving);
  page.add({"warren_drained", gauge, "1 if an operator has drained this node"},
           node.self.drained.unsent);
  page.add({"warren_event_exchange_dropped_total", counter,
            "Events that did not reach the queues of amq.rabbitmq.event"},
           static_cast<double>(node.dropped_events));
  page.add({"warren_log_exchange_dropped_total", counter,
            "Log lines that did not reach the queues of amq.rabbitmq.log"},
           static_cast<double>(node.dropped_log_lines));
  page.add({"process_start_time_seconds", gauge, "Start time of this node, as Unix time"},
           static_cast<double>(node.started_s));
  page.add({"process_cpu_seconds_total", counter, "User and system CPU time of this process"},
           node.cpu_s);
  page.add_rows({"warren_reactor_cpu_seconds_total", counter, "CPU time of one reactor thread"},
                node.reactor_cpu_s.size(), [&node](Text& text, std::size_t i) {
                  text.label("reactor", fmt::to_string(i)).sample(node.reactor_cpu_s[i]);
                });
  add_heap(page, node);
  add_certificates(page, node);
  add_auth_backends(page, node);
  add_revocation_lists(page, node);
}

struct ExchangeRow {
  const catalog::ExchangeInfo* info;
  std::uint64_t bindings = 0;
};

// As in RabbitMQ, this omits the default and built-in exchanges and is the same on every node.
std::vector<ExchangeRow> exchanges_of(const catalog::Snapshot& catalog, const Scrape& scrape) {
  std::map<const catalog::ExchangeInfo*, std::uint64_t> bindings;
  catalog.for_each_binding([&](const catalog::BindingInfo& binding) {
    ++bindings[catalog.exchange(binding.vhost, binding.source)];
  });
  std::vector<ExchangeRow> rows;
  catalog.for_each_exchange([&](const catalog::ExchangeInfo& exchange) {
    if (!exchange.name.empty() && !exchange.internal && scrape.wants_vhost(exchange.vhost))
      rows.push_back({&exchange, bindings[&exchange]});
  });
  return rows;
}

void add_exchanges(Page& page, const catalog::Snapshot& catalog,
                   const Column<ExchangeRow>& column) {
  const auto rows =
      std::make_shared<std::vector<ExchangeRow>>(exchanges_of(catalog, page.scrape()));
  page.add_rows(column.metric, rows->size(), [rows, column](Text& text, std::size_t row) {
    const catalog::ExchangeInfo& info = *(*rows)[row].info;
    text.label("vhost", info.vhost).label("exchange", info.name).label("type", info.type);
    text.sample(column.value((*rows)[row]));
  });
}

void add_last_backup(Page& page, const catalog::Snapshot& catalog) {
  const catalog::ParameterInfo* last =
      catalog.parameters().find({"", catalog::internal_component, catalog::last_backup_parameter});
  if (last != nullptr && page.begin_totals())
    page.add({"warren_last_backup_timestamp_seconds", gauge,
              "When the last complete backup of the cluster ended; absent before the first"},
             std::strtod(last->value.c_str(), nullptr));
}

void add_header_refusals(Page& page) {
  if (page.begin_totals())
    page.add({"warren_messages_refused_for_headers_total", Type::counter,
              "Messages that were not stored because of a header that only Warren interprets"},
             static_cast<double>(metrics::header_refusals().load()));
}

void add_cluster(Page& page, const catalog::Snapshot& catalog) {
  if (page.begin_family("vhost_status", "cluster_"))
    page.add_samples({"rabbitmq_vhost_status", gauge, "Always 1 for each virtual host"},
                     [&catalog, &scrape = page.scrape()](Text& text) {
                       catalog.for_each_vhost([&](const catalog::VhostInfo& vhost) {
                         if (scrape.wants_vhost(vhost.name))
                           text.label("vhost", vhost.name).sample(1);
                       });
                     });
  if (page.begin_family("exchange_bindings", "cluster_"))
    add_exchanges(page, catalog,
                  {{"rabbitmq_exchange_bindings", gauge, "Bindings with this exchange as source"},
                   number<&ExchangeRow::bindings>});
  if (page.begin_family("exchange_names", "cluster_"))
    add_exchanges(page, catalog,
                  {{"rabbitmq_exchange_name", gauge, "Always 1 for each exchange"},
                   [](const ExchangeRow&) { return 1.0; }});
}

}  // namespace

void add_node_families(Page& page, const Readings& readings) {
  add_identity(page, readings);
  add_process(page, readings.node);
  add_health(page, readings.node);
  add_last_backup(page, *readings.catalog);
  add_header_refusals(page);
  if (page.scrape().view == View::detailed) add_cluster(page, *readings.catalog);
  // RabbitMQ's other kinds of memory are specific to the Erlang VM.
  if (page.scrape().view != View::memory_breakdown) return;
  page.begin_common();
  page.add({"rabbitmq_memory_other_system_bytes", gauge, "Total resident memory of the process"},
           static_cast<double>(readings.node.self.memory_used));
}

}  // namespace warren::prometheus
