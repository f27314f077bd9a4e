// The keys of the schemas of RabbitMQ 3.8 to 4.2 and its plugins that Warren's own table lacks.
// What would leave a broker open, split a cluster or change what becomes of messages is refused.
#include "broker/config/rule_rows.h"

namespace warren::config {

namespace {

using namespace rule_rows;

constexpr Rule keys[] = {
    // Who may come in.
    refused("management.{oauth_enabled,enable_uaa}", no_oauth, "false"),
    refused("auth_oauth2.* management.{oauth,uaa}_*", no_oauth),
    refused("auth_ldap.*", no_ldap),
    refused("listeners.ssl *.listeners.ssl ssl_options *.ssl_options *.ssl.listener "
            "management.listener.{ssl,ssl_opts} *.ssl_cert_login ssl_allow_poodle_attack",
            no_tls, "none false"),
    refused("ssl_* *.ssl *.ssl.* *.ssl_* *.tls.* trust_store.* stream.advertised_tls_*", no_tls),
    refused("auth_backends.* http_dispatch.auth_backends.*", own_users,
            "internal rabbit_auth_backend_internal"),
    refused("auth_http.* auth_cache.*", own_users),
    passed_over("anonymous_login_{user,pass}", "nobody logs in without a name and a password",
                "none"),
    refused("credential_validator.{validation_backend,min_length,regexp}",
            "Warren would take any password. Check passwords where users are made, and remove this",
            "rabbit_credential_validator_accept_everything"),
    passed_over(
        "password_hashing_module",
        "new passwords are hashed with SHA-256; an imported user keeps the algorithm that its "
        "entry names",
        "rabbit_password_hashing_sha256"),
    refused("default_permissions default_permissions.{configure,read,write}",
            "the default user would get all permissions. Give it fewer in a file of definitions "
            "(load_definitions), and remove this",
            ".* ^.*$ .*,.*,.*"),
    refused(
        "proxy_protocol",
        "Warren does not read a proxy's header, and would close each connection. Turn the PROXY "
        "protocol off at the proxy, and remove this",
        "false"),
    refused("management.disable_basic_auth "
            "management.restrictions.*.disabled prometheus.authentication.enabled",
            "Warren cannot close this door, and would leave it open. Keep the port to trusted "
            "machines (management.tcp.ip, prometheus.tcp.ip), and remove this",
            "false"),

    // Who belongs to the cluster: never passed over.
    refused("cluster_formation.{aws,consul,etcd,proxy}.* aws.prefer_imdsv2", no_discovery),
    applied("cluster_formation.k8s.{host,port,scheme,token_path,cert_path,namespace_path,"
            "service_name}",
            "the nodes find each other by their pods' names, without the API of Kubernetes, as "
            "since RabbitMQ 4.1"),
    refused(
        "cluster_formation.k8s.address_type",
        "a pod's address changes, and a node's name must not. Write hostname, and name the node "
        "after its pod (RABBITMQ_NODENAME)",
        "hostname"),
    refused("cluster_formation.node_type",
            "every node keeps its data on disk. Write disc, and give the node a disk that lasts",
            "disc disk"),
    refused("cluster_formation.node_cleanup.only_log_warning",
            "Warren never removes a node that is merely away. Write true, and remove nodes with "
            "warrenctl forget_cluster_node",
            "true"),
    applied("cluster_formation.node_cleanup.interval",
            "the nodes watch each other all the time, and log who is away"),
    applied("cluster_formation.{discovery_retry_limit,discovery_retry_interval,"
            "internal_lock_retries,lock_retry_limit,lock_retry_timeout,registration.enabled} "
            "cluster_formation.randomized_startup_delay_range.{min,max}",
            "one node founds the cluster, without a lock or a registry; the others ask until they "
            "are members, and never serve alone"),
    refused("prevent_startup_if_node_was_reset",
            "a node that has lost its data would start, and fetch its copies from the others. "
            "Write false",
            "false"),
    refused(
        "quorum_queue.continuous_membership_reconciliation.auto_remove",
        "the copies on a node that is away keep their place. Write false, and remove nodes with "
        "warrenctl forget_cluster_node",
        "false"),
    applied("distribution.listener.port_range.max", "a node takes the first port of the range"),
    passed_over("cluster_partition_handling cluster_partition_handling.pause_if_all_down.*",
                "the majority goes on and a minority waits, by Raft: there is nothing to heal",
                "pause_minority"),
    passed_over("net_ticktime cluster_keepalive_interval raft.adaptive_failure_detector.*",
                "raft.election_timeout_min_ms and node.dead_timeout_silent_ms say when a node is "
                "thought gone"),

    // Definitions.
    applied("management.load_definitions definitions.local.path", "a file or a folder",
            "load_definitions"),
    refused("definitions.{import_backend,https.url}",
            "Warren fetches no definitions. Download them before the start, and name the file in "
            "load_definitions",
            "local_filesystem local rabbit_definitions_import_local_filesystem"),
    passed_over("definitions.skip_if_unchanged",
                "definitions are imported whenever they differ from those imported last", "true"),
    passed_over("definitions.hashing.algorithm", "Warren has its own hash of what it imported"),
    passed_over("default_policies.operator.*.classic_queues.*",
                "every durable queue is replicated, and all are stored alike"),

    // Limits.
    applied("connection_max ranch_connection_max max_connections", "infinity is the most it takes",
            "warren.max_connections"),
    applied("max_channels_per_connection", "its older name", "channel_max"),
    passed_over("cluster_{queue,exchange}_limit channel_max_per_node "
                "runtime_parameters.limits.*",
                "Warren has no such limit: warrenctl set_vhost_limits and set_user_limits bound "
                "queues, connections and channels",
                "infinity"),
    passed_over("vm_memory_{high_watermark_paging_ratio,calculation_strategy} "
                "memory_monitor_interval",
                "messages are on disk from the start, and Warren watches its resident memory"),

    // Queues.
    applied("quorum_queue.initial_cluster_size", "it holds for all durable queues",
            "warren.replicas"),
    refused("queue_types.{classic,quorum,stream}.enabled exchange_types.local_random.enabled",
            "Warren cannot forbid a type, and clients could declare it. Remove this", "true"),
    passed_over(
        "deprecated_features.permit.*",
        "Warren has no switch for a feature: transient queues and global prefetch are always "
        "permitted"),
    passed_over("queue_{leader,master}_locator",
                "Warren spreads the leaders over the nodes by itself", "balanced min-masters"),
    passed_over("mirroring_sync_{batch_size,max_throughput} "
                "quorum_queue.continuous_membership_reconciliation.*",
                "every durable queue has warren.replicas copies, which Warren keeps up by itself"),
    passed_over("quorum_queue.property_equivalence.relaxed_checks_on_redeclaration",
                "Warren has one rule for a queue that is declared again", "false"),
    passed_over("{raft,stream}.data_dir", "all data lies in data_dir"),
    passed_over(
        "raft.{segment_max_entries,snapshot_chunk_size,wal_*} classic_queue.default_version "
        "queue_index_embed_msgs_below quorum_queue.{commands_soft_limit,compute_checksums} "
        "message_store_shutdown_timeout mnesia_table_loading_retry_{limit,timeout} "
        "metadata_store.khepri.default_timeout vhost_restart_strategy",
        "it tunes RabbitMQ's stores, and Warren has its own"),
    passed_over("message_interceptors.*",
                "Warren adds no timestamp and no node's name to a message: its publisher must"),

    // Sockets and HTTP.
    passed_over("tcp_listen_options.{nodelay,keepalive}", "it is always on", "true"),
    passed_over("tcp_listen_options tcp_listen_options.* num_acceptors.tcp",
                "the system sizes a socket's buffers, and Warren accepts and closes in its own way",
                "none"),
    passed_over("reverse_dns_lookups", "clients are listed by their addresses", "false"),
    applied("management.listener.port", "its older name", "management.tcp.port"),
    applied("management.listener.ip", "its older name", "management.tcp.ip"),
    passed_over(
        "{management,prometheus}.tcp.{compress,*_timeout,max_*} management.listener.server.* "
        "management.http.max_body_size",
        "Warren's HTTP server has bounds of its own, and does not compress"),
    passed_over("management.{cors,csp,hsts,headers}.* "
                "management.{login_session_timeout,require_auth_for_api_reference}",
                "it is for browsers, and Warren serves no web pages"),
    passed_over("management.http_log_dir", "Warren keeps no log of HTTP requests"),
    passed_over("collect_statistics collect_statistics_interval management_agent.* "
                "management.{rates_mode,disable_stats,enable_queue_totals,db_cache_multiplier,"
                "delegate_count} management.sample_retention_policies.* "
                "prometheus.filter_aggregated_queue_metrics_pattern",
                "Warren always counts, and in the same way for all queues"),

    // The log.
    applied("log.default.level",
            "of the console and the file, where they have no level of their own"),
    passed_over("log.{exchange,syslog,journald} log.{exchange,syslog,journald}.*",
                "Warren logs to standard error and to log.file only", "false"),
    passed_over("log.*.rotation.{compress,count,date,size}",
                "Warren does not rotate its log: logrotate does, and needs no signal"),
    passed_over(
        "log.{channel,connection,federation,mirroring,queue,ra,upgrade}.{file,level}",
        "the log has no categories: log.console.level and log.file.level hold for all lines"),
    passed_over("log.console.stdio", "the console is standard error", "stderr"),
    passed_over("log.{console,file}.formatter log.{console,file}.formatter.* "
                "log.console.{use_colors,color_esc_seqs.*} "
                "log.{error_logger_format_depth,summarize_process_state}",
                "the log has one form: plain lines without colours", "plaintext"),
    passed_over("motd_file", "Warren shows no message of the day"),

    // What Warren has not.
    passed_over(
        "mqtt.* web_mqtt.* stomp.* web_stomp.* stream.* amqp1_0.* session_max_per_connection "
        "link_max_per_session",
        other_protocol),
    passed_over("federation.*", no_federation),
    passed_over("shovel.{local.max_credit,operating_mode,topology.predeclared}",
                "a shovel follows its own parameter only"),
    passed_over("tracing.{dir,username,password} event_exchange.{protocol,vhost}",
                "Warren has no tracing plugin and no exchange of events"),
    passed_over("background_gc_{enabled,target_interval} hipe_compile erlang.K delegate_count "
                "default_worker_pool_size socket_writer.gc_threshold sysmon_handler.* "
                "credentials_obfuscation.*",
                of_erlang),
};

}  // namespace

std::span<const Rule> key_rules() {
  return keys;
}

}  // namespace warren::config
