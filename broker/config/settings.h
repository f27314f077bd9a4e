// Settings: everything an operator can choose, with its default, as plain values. Read once at
// startup from warren.conf, the environment and flags (see load.h), then never changed.
// Key names are RabbitMQ's wherever it has the setting. Pure values: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/config/auth/auth_settings.h"
#include "broker/config/cluster_security.h"
#include "broker/config/endpoint.h"
#include "broker/config/image/image_facts.h"
#include "broker/config/log_settings.h"
#include "broker/config/plugins/plugin_settings.h"
#include "broker/config/s3_settings.h"
#include "broker/config/sources/unknown_key.h"
#include "broker/config/tls_settings.h"
#include "broker/config/vhost_defaults.h"
#include "broker/config/web_settings.h"

namespace warren::config {

// cluster_formation.classic_config.nodes.N = warren1@10.0.0.1:25672
struct ConfiguredNode {
  std::string name;  // "warren1@10.0.0.1"
  Endpoint cluster;  // where its cluster port is
  bool operator==(const ConfiguredNode&) const = default;
};

// cluster_formation.*: load turns it into `nodes` and `seeds`.
struct Discovery {
  std::string backend = "classic_config";  // or dns, k8s
  std::string dns_name;
  std::string seed_node, host_suffix;  // of k8s
  std::uint64_t first_ordinal = 0;     // of k8s
  std::uint64_t size_hint = 0;
  std::uint64_t bootstrap_votes = 0;  // of dns without initial nodes, else 0; filled in by load
};

struct Settings : PluginSettings {
  // The node and its place.
  std::string node_name;  // empty: warren@<host name>, filled in by load
  bool named_after_host = false;
  std::string data_dir = "/var/lib/warren";
  std::uint64_t reactors = 0;            // 0: one per usable core, at most 8
  std::uint64_t reader_threads = 0;      // 0: four per reactor, from 16 to 32
  std::string pid_file;                  // empty: none
  std::string rabbitmq_folder;           // where RabbitMQ's files are read too; empty: nowhere
  bool from_rabbitmq = false;            // one of RabbitMQ's files was read
  std::vector<std::string> files;        // that were read
  std::vector<UnknownKey> unknown_keys;  // that were ignored
  ImageFacts image;
  bool ignore_rabbitmq_data = false;
  std::map<std::string, std::string> node_tags, cluster_tags;

  // Listeners. By name, as RabbitMQ: listeners.tcp.default = 5672.
  std::map<std::string, Endpoint> amqp_listeners;     // empty: [::]:5672, filled in by load
  bool amqp_listeners_off = false;                    // listeners.tcp = none
  std::map<std::string, std::string> unix_listeners;  // by name: a socket's path
  std::uint64_t listen_backlog = 1024;
  Endpoint management{"localhost", 15672};
  bool management_off = false;
  WebSettings web;
  std::string management_path_prefix;  // "/rabbit": the API is below it as well
  Endpoint prometheus;                 // port 0: no listener. Filled in by load
  bool prometheus_port_given = false;  // if not, a port that is taken is only a warning
  std::string prometheus_path = "/metrics";
  bool prometheus_per_object = false;
  bool prometheus_needs_login = false;
  TlsSettings tls;
  Endpoint cluster_listener{"0.0.0.0", 25672};
  Endpoint cluster_address;  // advertised to other nodes; empty: from node.name, filled in by load

  // Cluster.
  std::string cluster_name;  // empty: the founding node's name
  std::map<std::uint64_t, ConfiguredNode> nodes;
  std::vector<Endpoint> seeds;
  Discovery discovery;
  std::string cluster_secret, cluster_secret_file;
  ClusterSecurity cluster_security;
  std::string zone;
  std::string machine;  // empty: identified by the kernel's boot id
  Milliseconds lead_patience{20000};
  Milliseconds balance_patience{1'800'000};
  std::string queue_leader_locator = "client-local";
  bool locator_given = false;  // if not, imported queues are balanced. Filled in by load
  bool wait_after_leave = false;
  bool unattended_start = false;
  std::uint64_t queue_groups = 8;
  std::uint64_t replicas = 3;
  bool force_found = false;
  bool test_placement = false;

  // Users.
  std::string default_user = "guest";
  std::string default_pass = "guest";
  std::string default_vhost = "/";
  std::vector<std::string> default_user_tags = {"administrator"};
  std::string default_configure = ".*", default_write = ".*", default_read = ".*";
  std::vector<std::string> loopback_users = {"guest"};
  std::map<std::string, std::string> mechanisms;  // by the key's last word; empty: all
  std::string anonymous_user = "guest";           // "none": no anonymous logins
  std::string anonymous_pass = "guest";
  AuthSettings auth;

  // Definitions.
  std::string definitions_path;  // a file or a folder that is imported at the start; empty: none
  std::string default_queue_type = "classic";
  VhostDefaults vhost_defaults;
  std::uint64_t vhost_max = 1'000'000;

  // AMQP.
  std::uint64_t heartbeat_s = 60;
  std::uint64_t frame_max = 131072;
  std::uint64_t initial_frame_max = 8192;
  std::uint64_t channel_max = 2047;
  std::uint64_t session_max = 64;
  std::uint64_t link_max = 256;
  std::uint64_t max_message_size = 134217728;
  Milliseconds handshake_timeout{10000};
  Milliseconds channel_operation_timeout{15000};
  Milliseconds publish_timeout{15000};
  Milliseconds consumer_timeout{1800000};
  bool counts_nacks = false;
  std::uint64_t max_connections = 65536;
  std::uint64_t consumer_max = 65536;  // a channel
  std::uint64_t default_prefetch = 0;
  std::string product = "Warren";
  std::string product_version;  // empty: the build's version, filled in by main
  std::string rabbitmq_version = "4.3.0";
  // For RabbitMQ's AMQP 1.0 clients. Unless they are set, load derives them from `product`.
  bool amqp10_refuse_silently = false, amqp10_delay_attach_credit = false;

  // Interceptors and shovels. An overwrite is "true" or "false"; empty: the interceptor is off.
  std::string timestamp_overwrite, routing_node_overwrite;
  bool stamps_sent_time = false;
  std::map<std::string, std::string> static_shovels;  // by name: an Erlang term

  // Memory and disk.
  std::uint64_t memory_limit = 402653184;     // resident; publishers are blocked above it
  double memory_share = 0;                    // the same as a part of the memory; 0: not given
  std::uint64_t disk_free_limit = 0;          // below it publishers are blocked; 0: by the disk
  double disk_free_share = 0;                 // the same as a multiple of the memory; 0: not given
  std::uint64_t total_memory = 0;             // "the memory"; 0: as the system says
  std::uint64_t publish_window = 4194304;     // undecided octets of one session
  std::uint64_t publish_room = 8388608;       // the same, of all sessions of this node
  std::uint64_t publish_part = 1048576;       // a longer body goes ahead in parts of this size
  std::uint64_t connection_window = 4194304;  // unsent octets to one socket
  std::uint64_t entry_cache = 67108864;       // recent entries of all groups
  // If not, they grow with the index of stored messages. Filled in by load.
  bool memory_limit_given = false, entry_cache_given = false;
  std::uint64_t snapshot_after = 67108864;  // octets of log
  Milliseconds snapshot_interval{30000};
  bool compression = true;

  // The cleaner of compacted topics.
  Milliseconds cleaner_interval{15'000}, cleaner_min_age{60'000};
  std::uint64_t cleaner_memory = 67108864, cleaner_bytes_per_second = 67108864;

  // Raft, routing, sessions: design §4's table.
  Milliseconds raft_heartbeat_interval{100};
  Milliseconds raft_election_timeout_min{1000};
  Milliseconds raft_election_timeout_max{1500};
  Milliseconds raft_reset_jitter_min{5};
  Milliseconds raft_reset_jitter_max{50};
  Milliseconds routing_lease{2500};
  Milliseconds routing_lease_renewal{500};
  Milliseconds attach_grace{2000};
  Milliseconds dead_timeout_refused{3000};
  Milliseconds dead_timeout_silent{60000};
  Milliseconds shutdown_timeout{10000};

  // Diagnosis.
  Milliseconds stuck_consumer_after{600'000}, old_backlog_after{900'000};  // 0: never
  std::uint64_t consumer_lag_records = 10'000;                             // likewise
  std::string diagnose_ignored_queues;  // a regular expression; empty: none

  // The archive.
  S3Settings s3;

  // Log.
  std::string log_level = "info";
  std::string log_file;  // empty: none
  std::string log_dir;   // of a log_file that names no folder
  std::string log_file_level = "info";
  bool log_console = true;
  bool log_exchange = false;
  std::string log_exchange_level = "info";
  LogOutputs log;
  bool event_exchange = false;
  std::string event_exchange_vhost;  // empty: default_vhost

  const std::string& event_vhost() const {
    return event_exchange_vhost.empty() ? default_vhost : event_exchange_vhost;
  }

  // Those of `mechanisms` that all protocols offer, in their order.
  std::vector<std::string> offered_mechanisms() const;
};

}  // namespace warren::config
