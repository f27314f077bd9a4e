#include "broker/inspect/node/local_node.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/version.h"
#include "broker/runtime/inherited.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/system_clock.h"

namespace warren::inspect {

namespace {

// Linux reports the count from version 6.2 on. Older kernels report only the size of the table.
std::uint64_t open_descriptor_count() {
  if (struct stat folder{}; stat("/proc/self/fd", &folder) == 0 && folder.st_size > 0)
    return static_cast<std::uint64_t>(folder.st_size);
  std::uint64_t count = 0;
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word)
    if (word == "FDSize:") status >> count;
  return std::min(count, runtime::descriptor_limit());
}

std::uint64_t file_mapped_bytes() {
  std::uint64_t size = 0, resident = 0, of_files = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> of_files;
  return of_files * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

std::vector<Listener> listener_rows(const config::Settings& settings,
                                    const std::vector<const config::Plugin*>& plugins) {
  std::vector<Listener> listeners;
  const auto add = [&](std::string protocol, const config::Endpoint& at) {
    listeners.push_back({settings.node_name, std::move(protocol), at.host, at.port});
  };
  for (const auto& [name, endpoint] : settings.amqp_listeners)
    add("amqp", endpoint);
  for (const auto& [name, path] : settings.unix_listeners)
    add("amqp", {path, 0});
  for (const auto& [name, endpoint] : settings.tls.amqp_listeners)
    add("amqp/ssl", endpoint);
  add("clustering", settings.cluster_listener);
  if (!settings.management_off && settings.tls.plain_management) add("http", settings.management);
  if (settings.tls.management.port != 0) add("https", settings.tls.management);
  if (settings.prometheus.port != 0) add("http/prometheus", settings.prometheus);
  if (settings.tls.prometheus.port != 0) add("https/prometheus", settings.tls.prometheus);
  for (const config::Plugin* plugin : plugins) {
    for (const auto& [name, endpoint] : settings.plugins[*plugin].tcp)
      add(std::string(plugin->listener.name), endpoint);
    for (const auto& [name, endpoint] : settings.plugins[*plugin].tls)
      add(std::string(plugin->tls_listener.name), endpoint);
  }
  return listeners;
}

}  // namespace

LocalNode::LocalNode(const config::Settings& settings, const cluster::NodeStatus& status,
                     const HealthView& health)
    : settings_(settings), status_(status), health_(health), started_ms_(runtime::wall_ms_now()) {}

Node LocalNode::row() {
  const ResourceState resources = health_.resources();
  Node row;
  row.id = status_.self;
  row.name = settings_.node_name;
  row.running = true;
  row.drained = {status_.drained};
  row.version = build_version();
  row.os_pid = static_cast<std::uint64_t>(getpid());
  row.uptime_ms = runtime::wall_ms_now() - started_ms_;
  row.memory_used = runtime::resident_octets();
  row.memory_limit = resources.memory_limit;
  row.disk_free_limit = resources.disk_free_limit;
  row.disk_free = runtime::free_disk_octets(settings_.data_dir);
  row.memory_alarm = resources.memory_alarm;
  row.disk_alarm = resources.disk_alarm;
  row.fd_used = open_descriptor_count();
  row.fd_total = runtime::descriptor_limit();
  row.processors = static_cast<std::uint64_t>(sysconf(_SC_NPROCESSORS_ONLN));
  if (const auto front_end = health_.front_end()) {
    row.more.connections = front_end->clients.connection_count();
    row.more.connection_limit = front_end->connection_limit;
  }
  sample_resources(row);
  return row;
}

void LocalNode::sample_resources(const Node& row) {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  const std::lock_guard lock(mutex_);
  // Backfill the history with the first sample.
  using enum metrics::Resource;
  const metrics::Period now = resources_.value(memory) == 0
                                  ? metrics::Period()
                                  : metrics::period_at(runtime::wall_ms_now());
  resources_.set(memory, now, row.memory_used);
  resources_.set(disk_free, now, row.disk_free);
  resources_.set(files, now, row.fd_used);
  resources_.set(sockets, now, row.more.connections);
  resources_.set(context_switches, now, static_cast<std::uint64_t>(used.ru_nvcsw + used.ru_nivcsw));
}

metrics::Counts<metrics::Resource> LocalNode::resources() {
  row();
  const std::lock_guard lock(mutex_);
  metrics::Counts<metrics::Resource> counts;
  for (std::size_t kind = 0; kind < counts.values.size(); ++kind)
    counts.values[kind] = resources_.value(static_cast<metrics::Resource>(kind));
  return counts;
}

void LocalNode::sample_syncs() {
  const std::lock_guard lock(mutex_);
  const metrics::Histogram times = store_meter_->syncs().times_ns;
  std::uint64_t fast = 0;
  for (std::size_t i = 0; times.bounds()[i] <= slow_sync_ms * 1'000'000; ++i)
    fast += times.counts()[i];
  const metrics::Period now = metrics::period_at(runtime::wall_ms_now());
  syncs_.set(Sync::all, now, times.count());
  syncs_.set(Sync::slow, now, times.count() - fast);
}

RecentSyncs LocalNode::recent_syncs() const {
  const std::lock_guard lock(mutex_);
  const auto syncs = syncs_.read(survey_sampling(runtime::wall_ms_now()).flow);
  return {settings_.node_name, in_last_minute(syncs, Sync::all), in_last_minute(syncs, Sync::slow)};
}

Node LocalNode::detailed_row(const metrics::Moments& moments) {
  Node node = row();
  MoreOfNode& more = node.more;
  more.rabbitmq_version = settings_.rabbitmq_version;
  more.data_dir = settings_.data_dir;
  more.config_files = settings_.files;
  if (!settings_.log_file.empty()) more.log_files.push_back(settings_.log_file);
  if (settings_.log_console) more.log_files.emplace_back("<stdout>");
  if (const auto front_end = health_.front_end()) more.mechanisms = front_end->mechanisms;
  more.listeners = listener_rows(settings_, health_.plugins());
  more.certificates = {health_.certificates()};
  more.revocation_lists = {health_.revocation_lists()};
  more.mapped_octets = file_mapped_bytes();
  more.silence_ms = static_cast<std::uint64_t>(
      std::max(settings_.dead_timeout_silent, settings_.routing_lease).count());
  const std::lock_guard lock(mutex_);
  more.http_logins = http_logins_;
  more.resources = resources_.read(moments);
  return node;
}

void LocalNode::count_http_login(bool succeeded) {
  const std::lock_guard lock(mutex_);
  ++(succeeded ? http_logins_.succeeded : http_logins_.failed);
}

metrics::Logins LocalNode::http_logins() const {
  const std::lock_guard lock(mutex_);
  return http_logins_;
}

void LocalNode::reset(metrics::Resettable what) {
  const std::lock_guard lock(mutex_);
  if (what == metrics::Resettable::logins)
    http_logins_ = {};
  else
    resources_.clear();
}

}  // namespace warren::inspect
