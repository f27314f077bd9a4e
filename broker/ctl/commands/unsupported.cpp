// The commands of RabbitMQ 3.8 to 4.2 that do not apply to Warren. Each prints the reason.
#include <fmt/format.h>

#include "broker/ctl/command.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

// Scripts that read the standard output find an empty list there.
int pass(const Options& options) {
  if (!options.quiet)
    fmt::print(stderr, "{} has nothing to do. {}.\n", options.command,
               find_command(options.command)->help.summary);
  return options.command.starts_with("list_") ? show(options, {}) : tell(options, "");
}

int refuse(const Options& options) {
  return report(options, exit_unavailable,
                fmt::format("Warren does not support {}. {}.", options.command,
                            find_command(options.command)->help.summary));
}

// A command that succeeds, because its intended result already holds.
constexpr Command needless(std::string_view name, std::string_view why) {
  return {
      name,       Help(why, "", "This RabbitMQ command does nothing in Warren, and exits with 0."),
      anything,   0,
      any_number, pass};
}

// A command that fails, because the script would otherwise continue without something it needs.
constexpr Command absent(std::string_view name, std::string_view why) {
  return {
      name,       Help(why, "", "Warren does not support this RabbitMQ command. It exits with 69."),
      anything,   0,
      any_number, refuse};
}

constexpr char no_mirrors[] = "Queues are replicated with Raft, not mirrored";
constexpr char by_itself[] = "Memory and disk space are reclaimed automatically";
constexpr char no_erlang[] = "Warren does not use Erlang";
constexpr char no_cookie[] = "Nodes authenticate with cluster.secret, not with a cookie";
constexpr char no_cipher[] = "Settings cannot be encrypted: keep secrets in separate files";
constexpr char by_force[] = "Start the missing nodes, or use force_recovery if they are lost";
constexpr char no_sources[] =
    "Logins are not counted by source address: the log shows failed logins";

constexpr Command needless_ones[] = {
    needless("rotate_logs", "The node creates a new log file when the old one is moved"),
    needless("force_gc", by_itself),
    needless("reclaim_quorum_memory", by_itself),
    needless("force_checkpoint", by_itself),
    needless("reconcile_vhosts", "Every virtual host runs on every node"),
    needless("activate_free_disk_space_monitoring", "Free disk space is always monitored"),
    needless("disable_auth_attempt_source_tracking", no_sources),
    needless("sync_queue", no_mirrors),
    needless("cancel_sync_queue", no_mirrors),
    needless("await_online_synchronized_mirror", no_mirrors),
    needless("check_if_node_is_mirror_sync_critical", no_mirrors),
    needless("check_if_cluster_has_classic_queue_mirroring_policy", no_mirrors),
    needless("remove_classic_queue_mirroring_from_policies", no_mirrors),
    needless("list_policies_with_classic_queue_mirroring", no_mirrors),
    needless("list_operator_policies_with_classic_queue_mirroring", no_mirrors),
};

constexpr Command absent_ones[] = {
    absent("force_boot", by_force),
    absent("force_standalone_khepri_boot", by_force),
    absent("rename_cluster_node",
           "A node cannot be renamed: remove it with leave, then add it under the new name"),
    absent("update_cluster_nodes",
           "Nodes exchange their addresses automatically: see the setting cluster.join"),
    absent("grow_to_count", "The setting warren.replicas determines the number of replicas"),
    absent("deactivate_free_disk_space_monitoring",
           "The store always needs free disk space: see set_disk_free_limit"),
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
    absent("cipher_suites", "Warren uses OpenSSL's suites: run 'openssl ciphers -v'"),
    absent("tls_versions", "The available versions are always tlsv1.3 and tlsv1.2"),
    absent("add_signing_key", "Set auth_oauth2.signing_keys or auth_oauth2.issuer instead"),
    absent("add_uaa_key", "Set auth_oauth2.signing_keys or auth_oauth2.issuer instead"),
    absent("command_line_arguments", "Run 'warrenctl environment' to see the node's settings"),
    absent("schema_info", "There are no schema tables: use export_definitions"),
    absent("resolver_info", "The node uses the system's resolver: test it with resolve_hostname"),
    absent("consistent_hash_exchange_ring_state", "Use list_bindings to see the weights"),
    absent("enable_auth_attempt_source_tracking", no_sources),
    absent("directories", "Plugins are built in, so there are no plugin directories"),
};

}  // namespace

std::span<const Command> no_op_commands() {
  return needless_ones;
}

std::span<const Command> unsupported_commands() {
  return absent_ones;
}

}  // namespace warren::ctl
