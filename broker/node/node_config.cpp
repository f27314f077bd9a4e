#include "broker/node/node_config.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <random>
#include <set>

#include "broker/amqp_codec/frame_format.h"
#include "broker/auth/password.h"
#include "broker/auth/scram/scram_keys.h"
#include "broker/auth_backends/certificate_login.h"
#include "broker/runtime/ipv6_loopback.h"
#include "broker/runtime/limits/cpu_limit.h"
#include "broker/runtime/limits/growing_watermark.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/spare_port.h"
#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

constexpr std::size_t max_reactors = 8;
// It leaves 5 ms for the commit, so that an ack is durable within 20 ms.
constexpr Milliseconds ack_delay{15};

std::uint64_t draw() {
  std::random_device random;
  return std::uint64_t{random()} << 32 | random() | 1;
}

std::uint32_t ticks(Milliseconds time) {
  return static_cast<std::uint32_t>(std::max<std::int64_t>(1, time.count() / 10));
}

raft::Config raft_config(const config::Settings& settings) {
  raft::Config config;
  config.heartbeat_ticks = ticks(settings.raft_heartbeat_interval);
  config.election_min_ticks = ticks(settings.raft_election_timeout_min);
  config.election_max_ticks = ticks(settings.raft_election_timeout_max);
  config.reset_jitter_min_ticks = ticks(settings.raft_reset_jitter_min);
  config.reset_jitter_max_ticks = ticks(settings.raft_reset_jitter_max);
  // The store caches recent entries within the node's limit, so the Raft core needs only a few.
  config.max_cached_bytes = 256u << 10;
  config.max_inflight_bytes = 4u << 20;
  config.commit_step = 16;
  // Three heartbeats must fit into an election timeout, and into the time for which a leader may
  // deliver.
  const Milliseconds rest =
      std::min({3 * settings.raft_heartbeat_interval, settings.raft_election_timeout_min / 3,
                settings.attach_grace / 6});
  config.rest_ticks = std::max(ticks(rest), config.heartbeat_ticks);
  config.seed = draw();
  return config;
}

service::InterceptorSettings interceptor_settings(const config::Settings& settings) {
  const auto mode = [](const std::string& flag) {
    using enum service::InterceptorSettings::Mode;
    return flag.empty() ? off : flag == "true" ? overwrite : if_absent;
  };
  return {mode(settings.timestamp_overwrite), mode(settings.routing_node_overwrite),
          settings.stamps_mqtt_client_id, settings.stamps_sent_time, settings.node_name};
}

}  // namespace

// One reactor for each core. With two cores, one is left for the disk and the network.
std::size_t reactor_count(const config::Settings& settings) {
  if (settings.reactors != 0) return settings.reactors;
  const std::size_t cores = runtime::usable_cores();
  return cores <= 2 ? 1 : std::min(cores, max_reactors);
}

cluster::MemberConfig member_config(const config::Settings& settings, DiskId disk) {
  cluster::MemberConfig config{{settings.node_name, settings.cluster_address.text()}, disk, draw()};
  for (const auto& [number, node] : settings.nodes)
    config.configured.push_back({node.name, node.cluster.text()});
  for (const config::Endpoint& seed : settings.seeds)
    config.seeds.push_back(seed.text());
  // Containers on one machine have different host names but the same boot id.
  config.description = {settings.zone,
                        settings.machine.empty() ? runtime::boot_id() : settings.machine};
  config.force_found = settings.force_found;
  config.lease_renewal = settings.routing_lease_renewal;
  config.balance_patience = settings.balance_patience;
  config.disk_space = [directory = settings.data_dir] {
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(directory, error);
    return error ? cluster::DiskSpace() : cluster::DiskSpace{space.capacity, space.available};
  };
  catalog::Found& found = config.found;
  found.cluster_name = settings.cluster_name.empty() ? settings.node_name : settings.cluster_name;
  found.queue_groups = static_cast<std::uint32_t>(settings.queue_groups);
  found.replicas = static_cast<std::uint32_t>(settings.replicas);
  found.test_placement = settings.test_placement;
  found.first_user = {settings.default_user,
                      settings.default_user_tags,
                      settings.default_vhost,
                      {settings.default_configure, settings.default_write, settings.default_read}};
  if (!settings.default_pass.empty()) {
    found.password_hash = auth::hash_password(settings.default_pass);
    config.first_scram_keys = auth::make_scram_keys(
        {settings.default_user, found.password_hash, std::string(auth::sha256_algorithm)},
        settings.default_pass);
  }
  return config;
}

cluster::LaneConfig lane_config(const config::Settings& settings) {
  cluster::LaneConfig config;
  config.groups.raft = raft_config(settings);
  config.groups.boot_id = runtime::boot_id();
  config.groups.snapshots.log_bytes = settings.snapshot_after;
  config.groups.snapshots.interval = settings.snapshot_interval;
  config.leader.dispatcher.attach_grace = settings.attach_grace;
  config.leader.ack_delay = ack_delay;
  config.leader.light_load = 128;
  // Consumers keep up only if an ack waits behind few entries and few publishes, and if one turn
  // delivers more than a publisher can send in one turn.
  config.leader.full_entry = config.leader.entry_bytes;
  config.session.least_patience = Milliseconds(4);
  config.session.patience = Milliseconds(10);
  config.leader.poll_limit = 4 * service::Settings().turn_targets;
  config.turn_bytes = 8 * service::Settings().turn_bytes;
  // The other half caches the log for followers. A leader's records are mostly the same bytes.
  config.budget = {settings.entry_cache / 2, settings.publish_room};
  config.session.publish_timeout = settings.publish_timeout;
  config.session.request_timeout = settings.channel_operation_timeout;
  config.session.undecided_bytes = settings.publish_window;
  // A watermark that is set very low to block publishers must not end queues.
  config.session.held_bytes = std::max<std::uint64_t>(settings.memory_limit / 8, 8u << 20);
  config.compression = settings.compression;
  config.lead_patience = settings.lead_patience;
  config.lease = settings.routing_lease;
  // A node delivers to its active consumers until its lease ends, so none may replace them earlier.
  config.dead_refused = std::max(settings.dead_timeout_refused, settings.routing_lease);
  config.dead_silent = std::max(settings.dead_timeout_silent, settings.routing_lease);
  return config;
}

config::Settings with_memory_limit(config::Settings settings) {
  const std::uint64_t bytes =
      settings.total_memory != 0 ? settings.total_memory : runtime::memory_octets();
  const auto memory = static_cast<double>(bytes);
  if (settings.disk_free_share > 0)
    settings.disk_free_limit = static_cast<std::uint64_t>(settings.disk_free_share * memory);
  if (settings.memory_share > 0)
    settings.memory_limit = static_cast<std::uint64_t>(settings.memory_share * memory);
  else if (memory > 0)
    settings.memory_limit = std::min(settings.memory_limit, runtime::watermark_cap(bytes));
  return settings;
}

amqp091::Settings front_end_settings(const config::Settings& settings) {
  amqp091::Settings front_end;
  front_end.frame_max = static_cast<std::uint32_t>(settings.frame_max);
  if (settings.frame_max != 0)
    front_end.head_bytes =
        std::min<std::size_t>(front_end.head_bytes, settings.frame_max - amqp::frame_overhead);
  front_end.initial_frame_max = static_cast<std::uint32_t>(settings.initial_frame_max);
  front_end.channel_max = static_cast<std::uint16_t>(settings.channel_max);
  front_end.heartbeat_seconds = static_cast<std::uint16_t>(settings.heartbeat_s);
  front_end.handshake_timeout = settings.handshake_timeout;
  front_end.publish_timeout = settings.publish_timeout;
  front_end.consumer_timeout = settings.consumer_timeout;
  front_end.counts_nacks = settings.counts_nacks;
  front_end.max_message_size = settings.max_message_size;
  front_end.body_part_bytes = settings.publish_part;
  front_end.output_bytes = settings.connection_window;
  if (!settings.mechanisms.empty()) {
    auto builtin = std::exchange(front_end.mechanisms, {});
    builtin.push_back(auth_backends::external_mechanism(settings.auth.certificate_login));
    for (const std::string& name : settings.offered_mechanisms())
      if (const auto* mechanism = auth::find_mechanism(builtin, name))
        front_end.mechanisms.push_back(*mechanism);
  }
  front_end.grant_lifetime = settings.auth.permission_cache.ttl;
  front_end.grant_outage_grace = settings.auth.permission_cache.outage_grace;
  front_end.consumer_max = static_cast<std::uint32_t>(settings.consumer_max);
  front_end.default_prefetch = static_cast<std::uint16_t>(settings.default_prefetch);
  front_end.default_queue_type = settings.default_queue_type;
  front_end.balances_queues = settings.queue_leader_locator == "balanced";
  front_end.interceptors = interceptor_settings(settings);
  front_end.product = settings.product;
  front_end.version = settings.product_version;
  return front_end;
}

amqp10::Settings amqp10_settings(const config::Settings& settings) {
  const amqp091::Settings common = front_end_settings(settings);
  amqp10::Settings front_end{static_cast<const protocols::ConnectionSettings&>(common)};
  front_end.session_max = static_cast<std::uint16_t>(settings.session_max);
  front_end.link_max = static_cast<std::uint32_t>(settings.link_max);
  front_end.connection_link_max = common.channel_max;
  front_end.default_vhost = settings.default_vhost;
  front_end.node_name = settings.node_name;
  front_end.rabbitmq_version = settings.rabbitmq_version;
  front_end.refuses_silently = settings.amqp10_refuse_silently;
  front_end.delays_attach_credit = settings.amqp10_delay_attach_credit;
  const auto is_anonymous = [](const auto& entry) { return entry.second == "ANONYMOUS"; };
  if (settings.anonymous_user != "none" &&
      (settings.mechanisms.empty() || std::ranges::any_of(settings.mechanisms, is_anonymous)))
    front_end.mechanisms.push_back(
        auth::anonymous_mechanism({settings.anonymous_user, settings.anonymous_pass}));
  return front_end;
}

std::vector<config::IpNetwork> trusted_proxies(const config::Settings& settings) {
  std::vector<config::IpNetwork> networks;
  for (const auto& [name, network] : settings.tls.trusted_proxies)
    networks.push_back(config::IpNetwork::parse(network).value());
  return networks;
}

void add_tcp_endpoints(const std::map<std::string, config::Endpoint>& listeners,
                       const std::shared_ptr<tls::ServerContext>& tls,
                       std::vector<net::Endpoint>& out) {
  std::set<std::uint16_t> loopback_ports;
  for (const auto& [name, endpoint] : listeners) {
    runtime::reclaim_port(endpoint.port);
    out.push_back({.address = endpoint.host, .port = endpoint.port, .tls = tls});
    if (endpoint.also_ipv6_loopback) loopback_ports.insert(endpoint.port);
  }
  for (const std::uint16_t port : loopback_ports)
    if (runtime::can_listen_on_ipv6_loopback(port))
      out.push_back({.address = "::1", .port = port, .tls = tls});
}

net::ListenerOptions amqp_listener_options(const config::Settings& settings,
                                           const std::shared_ptr<tls::ServerContext>& tls) {
  net::ListenerOptions options{.backlog = static_cast<int>(settings.listen_backlog),
                               .log_name = "AMQP",
                               .proxy_header_timeout = settings.tls.handshake_timeout,
                               .admission_timeout = settings.handshake_timeout};
  add_tcp_endpoints(settings.amqp_listeners, nullptr, options.endpoints);
  add_tcp_endpoints(settings.tls.amqp_listeners, tls, options.endpoints);
  for (const auto& [name, path] : settings.unix_listeners)
    options.endpoints.push_back({path, 0});
  if (settings.tls.proxy_protocol) options.proxies = trusted_proxies(settings);
  return options;
}

std::optional<net::Endpoint> https_endpoint(const config::Endpoint& at,
                                            const std::shared_ptr<tls::ServerContext>& tls) {
  if (!tls) return std::nullopt;
  runtime::reclaim_port(at.port);
  return net::host_endpoint(at.host, at.port, at.also_ipv6_loopback, tls);
}

}  // namespace warren
