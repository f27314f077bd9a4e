// The verbs of RabbitMQ 3.8 to 4.2 that have no meaning here. Each says why.
#include <fmt/format.h>

#include "broker/ctl/progress.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

// Scripts that read the standard output find an empty list there.
int pass(const Options& options) {
  if (!options.quiet)
    fmt::print(stderr, "{} has nothing to do. {}.\n", options.verb, find_verb(options.verb)->help);
  return options.verb.starts_with("list_") ? show(options, {}) : tell(options, "");
}

int refuse(const Options& options) {
  return report(options, exit_unavailable,
                fmt::format("Warren has no {}. {}.", options.verb, find_verb(options.verb)->help));
}

// What the script is after holds already.
constexpr Verb needless(std::string_view name, std::string_view why) {
  return {name, why, anything, 0, any_number, pass};
}

// The script would go on without something that it counts on.
constexpr Verb absent(std::string_view name, std::string_view why) {
  return {name, why, anything, 0, any_number, refuse};
}

constexpr char no_mirrors[] = "Queues have copies by Raft, and no mirrors";
constexpr char by_itself[] = "Memory and disk are given back by themselves";
constexpr char no_erlang[] = "There is no Erlang";
constexpr char no_tls[] = "There is no TLS";
constexpr char no_cookie[] = "Nodes know each other by cluster.secret";
constexpr char no_cipher[] = "Settings are not encrypted: keep secrets in files of their own";
constexpr char by_force[] = "Start the nodes that are away, or see force_recovery";
constexpr char no_stream_protocol[] = "Streams are read by AMQP: see list_consumers";
constexpr char no_federation[] = "There is no federation: use a shovel";
constexpr char no_sources[] = "Logins are not counted by source: the log names those that fail";

constexpr Verb needless_ones[] = {
    needless("rotate_logs", "The node makes its log file anew when it is moved away"),
    needless("force_gc", by_itself),
    needless("reclaim_quorum_memory", by_itself),
    needless("force_checkpoint", by_itself),
    needless("reconcile_vhosts", "Every virtual host runs on every node"),
    needless("activate_free_disk_space_monitoring", "The disk is always watched"),
    needless("clear_auth_backend_cache", "Logins are not cached"),
    needless("disable_auth_attempt_source_tracking", no_sources),
    needless("check_certificate_expiration", no_tls),
    needless("certificates", no_tls),
    needless("sync_queue", no_mirrors),
    needless("cancel_sync_queue", no_mirrors),
    needless("await_online_synchronized_mirror", no_mirrors),
    needless("check_if_node_is_mirror_sync_critical", no_mirrors),
    needless("check_if_cluster_has_classic_queue_mirroring_policy", no_mirrors),
    needless("remove_classic_queue_mirroring_from_policies", no_mirrors),
    needless("list_policies_with_classic_queue_mirroring", no_mirrors),
    needless("list_operator_policies_with_classic_queue_mirroring", no_mirrors),
    needless("list_stream_connections", no_stream_protocol),
    needless("list_stream_consumers", no_stream_protocol),
    needless("list_stream_publishers", no_stream_protocol),
    needless("list_stream_consumer_groups", no_stream_protocol),
    needless("list_stream_group_consumers", no_stream_protocol),
    needless("list_amqp10_connections", "There is no AMQP 1.0"),
    needless("list_mqtt_connections", "There is no MQTT"),
    needless("list_web_mqtt_connections", "There is no MQTT"),
    needless("list_stomp_connections", "There is no STOMP"),
};

constexpr Verb absent_ones[] = {
    absent("force_boot", by_force),
    absent("force_standalone_khepri_boot", by_force),
    absent("rename_cluster_node", "A node keeps its name: let it leave, and join under another"),
    absent("update_cluster_nodes", "Nodes tell each other their addresses: see cluster.join"),
    absent("grow_to_count", "The setting warren.replicas says how many copies there are"),
    absent("deactivate_free_disk_space_monitoring",
           "The store needs room: see set_disk_free_limit"),
    absent("eval_file", no_erlang),
    absent("exec", no_erlang),
    absent("remote_shell", no_erlang),
    absent("observer", no_erlang),
    absent("maybe_stuck", no_erlang),
    absent("runtime_thread_stats", no_erlang),
    absent("hipe_compile", no_erlang),
    absent("erlang_version", no_erlang),
    absent("erlang_cookie_hash", no_cookie),
    absent("erlang_cookie_sources", no_cookie),
    absent("encode", no_cipher),
    absent("decode", no_cipher),
    absent("encrypt_conf_value", no_cipher),
    absent("decrypt_conf_value", no_cipher),
    absent("list_ciphers", no_cipher),
    absent("list_hashes", no_cipher),
    absent("cipher_suites", no_tls),
    absent("tls_versions", no_tls),
    absent("list_trust_store_certificates", no_tls),
    absent("refresh_trust_store", no_tls),
    absent("add_signing_key", "There is no OAuth 2"),
    absent("add_uaa_key", "There is no OAuth 2"),
    absent("federation_status", no_federation),
    absent("restart_federation_link", no_federation),
    absent("activate_stream_consumer", no_stream_protocol),
    absent("command_line_arguments", "See environment"),
    absent("schema_info", "Definitions have no tables: see export_definitions"),
    absent("resolver_info", "The system resolves names for it: see resolve_hostname"),
    absent("consistent_hash_exchange_ring_state", "See list_bindings for the weights"),
    absent("enable_auth_attempt_source_tracking", no_sources),
    absent("directories", "Plugins are built in, and have no files"),
};

}  // namespace

std::span<const Verb> needless_verbs() {
  return needless_ones;
}

std::span<const Verb> absent_verbs() {
  return absent_ones;
}

}  // namespace warren::ctl
