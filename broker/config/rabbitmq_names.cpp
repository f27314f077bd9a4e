// What RabbitMQ is told outside rabbitmq.conf: Erlang's settings, variables and plugins.
#include "broker/config/rule_rows.h"

namespace warren::config {

namespace {

using namespace rule_rows;

constexpr Rule erlang[] = {
    applied("-setcookie", "as RABBITMQ_ERLANG_COOKIE"),
    refused("-proto_dist osiris.replication_transport", no_tls, "inet_tcp inet6_tcp tcp"),
    refused("*ldap*", no_ldap),
    refused("*oauth*", no_oauth),
    refused("ssl.* -ssl_* *_ssl* *tls* rabbitmq_trust_store.*", no_tls),
    refused("rabbitmq_auth_* *auth_backends* credential_validator*", own_users),
    refused("cluster_formation* autocluster.* rabbitmq_clusterer.*", no_discovery),
    refused(
        "-config -name -sname -args_file",
        "Warren would miss a file or its name. Write RABBITMQ_CONFIG_FILE or RABBITMQ_NODENAME"),
    refused("rabbitmq_shovel.shovels*",
            "Warren runs no static shovels, and their messages would stay. Declare each with "
            "warrenctl set_parameter shovel or load_definitions, and remove this"),
    passed_over("rabbitmq_{mqtt,stomp,web_mqtt,web_stomp,stream,amqp1_0}.*", other_protocol),
    passed_over("*", "it tunes a part of RabbitMQ or of Erlang's machine that Warren has not"),
};

constexpr Rule variables[] = {
    applied("CONFIG_FILE CONFIG_FILES ADVANCED_CONFIG_FILE ENABLED_PLUGINS_FILE CONF_ENV_FILE",
            "they name the files"),
    applied("DEFAULT_USER DEFAULT_USER_FILE", "it overrides the files", "default_user"),
    applied("DEFAULT_PASS DEFAULT_PASS_FILE", "it overrides the files", "default_pass"),
    applied("DEFAULT_VHOST DEFAULT_VHOST_FILE", "it overrides the files", "default_vhost"),
    applied("NODENAME NODENAME_FILE", "a name without @ gets this host's", "node.name"),
    applied("USE_LONGNAME", "the host's name in a node's has its domain"),
    applied("NODE_PORT NODE_PORT_FILE",
            "unless a file names a listener. The port for other nodes is 20000 above it",
            "listeners.tcp.default"),
    applied("NODE_IP_ADDRESS", "the address of that listener"),
    applied("DIST_PORT", "the port for other nodes", "distribution.listener.port_range.min"),
    applied("ERLANG_COOKIE ERLANG_COOKIE_FILE", "unless the cluster has a secret of its own",
            "cluster.secret"),
    applied("MNESIA_DIR MNESIA_BASE",
            "a folder of Warren's own in it, unless data_dir is set. RabbitMQ's data is not read",
            "data_dir"),
    applied("LOG_BASE", "unless a file sets it", "log.dir"),
    applied("LOGS", "a file, - for the console, or both with a comma", "log.file"),
    applied("PID_FILE", "it holds the process's id", "pid_file"),
    applied("PRODUCT_NAME", "told to clients", "product.name"),
    applied("PRODUCT_VERSION", "told to clients", "product.version"),
    applied("VM_MEMORY_HIGH_WATERMARK", "a part of the memory (0.4, 40%), or a size (1024MiB)"),
    applied("ENABLED_PLUGINS", "in the place of the file enabled_plugins"),
    applied("SERVER_ADDITIONAL_ERL_ARGS SERVER_ERL_ARGS SERVER_START_ARGS", "as advanced.config"),
    refused("SSL_* MANAGEMENT_SSL_*", no_tls),
    refused("ENABLE_LDAP", no_ldap, "no false"),
    refused("FORCE_BOOT",
            "a node that started without the others could lose confirmed messages. Remove this: "
            "warrenctl force_recovery goes on without a majority",
            "no false"),
    refused("CLUSTER_NODE_NAME", "the node would serve alone. Write WARREN_CLUSTER_JOIN instead"),
    passed_over("USERNAME PASSWORD VHOST",
                "only Bitnami's image reads it: RABBITMQ_DEFAULT_USER, RABBITMQ_DEFAULT_PASS and "
                "RABBITMQ_DEFAULT_VHOST make the first user"),
    passed_over("QUORUM_DIR STREAM_DIR DATA_DIR", "all data lies in data_dir"),
    passed_over("FEATURE_FLAGS FEATURE_FLAGS_FILE",
                "a cluster takes up new features by itself, once all its nodes have them"),
    passed_over("LOG SASL_LOGS UPGRADE_LOG",
                "log.console.level and log.file say what is logged, and where"),
    passed_over("HIPE_COMPILE CTL_* IO_THREAD_POOL_SIZE DISTRIBUTION_BUFFER_SIZE MAX_NUMBER_OF_* "
                "SCHEDULER_* SERVER_CODE_PATH PLUGINS_* DBG ALLOW_INPUT ERL_*",
                of_erlang),
    passed_over("*", "Warren has no use for it"),
};

constexpr Rule plugins[] = {
    applied("rabbitmq_management", "the HTTP API, on all addresses; there are no web pages"),
    applied("rabbitmq_prometheus", "the metrics, on all addresses"),
    applied("rabbitmq_{management_agent,web_dispatch,shovel,shovel_management,peer_discovery_k8s,"
            "peer_discovery_common,message_deduplication} "
            "rabbitmq_{consistent_hash,random,recent_history,delayed_message}_exchange amqp_client",
            "it is built in"),
    refused("rabbitmq_auth_backend_ldap", no_ldap),
    refused("rabbitmq_auth_backend_oauth2", no_oauth),
    refused("rabbitmq_{auth_mechanism_ssl,trust_store}", no_tls),
    refused("*auth*", own_users),
    refused("rabbitmq_peer_discovery_* autocluster rabbitmq_clusterer", no_discovery),
    passed_over("rabbitmq_{mqtt,stomp,web_mqtt,web_stomp,stream,amqp1_0}*", other_protocol),
    passed_over("rabbitmq_*federation*", no_federation),
    passed_over("*", "Warren loads no plugins, and has nothing in this one's place"),
};

}  // namespace

std::span<const Rule> erlang_rules() {
  return erlang;
}

std::span<const Rule> variable_rules() {
  return variables;
}

std::span<const Rule> plugin_rules() {
  return plugins;
}

}  // namespace warren::config
