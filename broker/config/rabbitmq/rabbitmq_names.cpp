// Rules for RabbitMQ's configuration outside rabbitmq.conf: Erlang settings, variables and plugins.
#include "broker/config/rabbitmq/rule_rows.h"

namespace warren::config {

namespace {

using namespace rule_rows;

constexpr Text absent_part =
    "it tunes a part of RabbitMQ or of the Erlang VM that Warren does not have";

constexpr Rule erlang[] = {
    applied("-setcookie", "it is treated like RABBITMQ_ERLANG_COOKIE"),
    refused("-proto_dist osiris.replication_transport", no_tls, "inet_tcp inet6_tcp tcp"),
    ignored("num_ssl_acceptors", of_erlang),
    ignored("ssl.versions",
            "only tlsv1.2 and tlsv1.3 are offered: ssl_options.versions selects one"),
    refused("ssl.* -ssl_* *_ssl* *tls*", no_tls),
    refused("*ldap* *oauth* rabbitmq_auth_* *auth_backends* credential_validator*", unknown_auth),
    refused("cluster_formation* autocluster.* rabbitmq_clusterer.*", no_discovery),
    refused("-config -name -sname -args_file",
            "Warren does not read this argument, so it would miss a file or the node's name. Set "
            "RABBITMQ_CONFIG_FILE or RABBITMQ_NODENAME instead"),
    refused("rabbitmq_shovel.shovels*", "each static shovel must be written as {name, [settings]}"),
    ignored("default_users.*", "write each user as default_users.NAME.* in rabbitmq.conf"),
    ignored("track_auth_attempt_source rabbitmq_web_*_examples.*", absent_part),
    ignored("*", absent_part),
};

constexpr Rule variables[] = {
    applied("CONFIG_FILE CONFIG_FILES ADVANCED_CONFIG_FILE ENABLED_PLUGINS_FILE CONF_ENV_FILE",
            "they give the paths of the configuration files"),
    applied("DEFAULT_USER DEFAULT_USER_FILE", "it overrides the configuration files",
            "default_user"),
    applied("DEFAULT_PASS DEFAULT_PASS_FILE", "it overrides the configuration files",
            "default_pass"),
    applied("DEFAULT_VHOST DEFAULT_VHOST_FILE", "it overrides the configuration files",
            "default_vhost"),
    applied("NODENAME NODENAME_FILE", "this host's name is appended to a name without @",
            "node.name"),
    applied("USE_LONGNAME", "the node's name includes the host's domain"),
    applied(
        "NODE_PORT NODE_PORT_FILE",
        "it is used unless a file configures a listener. The cluster port is this port plus 20000",
        "listeners.tcp.default"),
    applied("NODE_IP_ADDRESS", "it is the address of the default AMQP listener"),
    applied("DIST_PORT", "it is the cluster port", "distribution.listener.port_range.min"),
    applied("ERLANG_COOKIE ERLANG_COOKIE_FILE", "it is used unless a cluster secret is set",
            "cluster.secret"),
    applied("MNESIA_DIR MNESIA_BASE",
            "Warren uses its own subdirectory there, unless data_dir is set. RabbitMQ's data is "
            "not read",
            "data_dir"),
    applied("LOG_BASE", "it is used unless a file sets log.dir", "log.dir"),
    applied("LOGS", "the value is a file, - for the console, or both separated by a comma",
            "log.file"),
    applied("PID_FILE", "the node writes its process id to this file", "pid_file"),
    applied("PRODUCT_NAME", "it is sent to clients", "product.name"),
    applied("PRODUCT_VERSION", "it is sent to clients", "product.version"),
    applied("VM_MEMORY_HIGH_WATERMARK",
            "the value is a fraction of the memory (0.4, 40%), or a size (1024MiB)"),
    applied("ENABLED_PLUGINS", "it replaces the file enabled_plugins"),
    applied("SERVER_ADDITIONAL_ERL_ARGS SERVER_ERL_ARGS SERVER_START_ARGS",
            "the arguments are treated like settings in advanced.config"),
    applied("{,MANAGEMENT_}SSL_{CERTFILE,KEYFILE,CACERTFILE,VERIFY,FAIL_IF_NO_PEER_CERT,DEPTH}",
            "they set ssl_options and management.ssl. Unless a file says otherwise, ports 5671 and "
            "15671 replace the plain ones, and AMQP clients need certificates"),
    refused("SSL_* MANAGEMENT_SSL_*", no_tls),
    refused("ENABLE_LDAP",
            "only the container image reads it: set auth_backends and auth_ldap.* instead",
            "no false"),
    refused("FORCE_BOOT",
            "a node that started without the others could lose confirmed messages. Remove this "
            "variable, and use warrenctl force_recovery if the quorum is lost",
            "no false"),
    refused("CLUSTER_NODE_NAME",
            "only the container image reads it, and the node would form its own cluster. Set "
            "WARREN_CLUSTER_JOIN instead"),
    ignored(
        "USERNAME PASSWORD VHOST",
        "only the container image reads it: use RABBITMQ_DEFAULT_USER, RABBITMQ_DEFAULT_PASS and "
        "RABBITMQ_DEFAULT_VHOST to create the first user"),
    ignored("QUORUM_DIR STREAM_DIR DATA_DIR",
            "all data is stored in data_dir, which the container image may put on this volume"),
    ignored("FEATURE_FLAGS FEATURE_FLAGS_FILE",
            "a cluster enables new features automatically after all its nodes are upgraded"),
    ignored("LOG SASL_LOGS UPGRADE_LOG", "use log.console.level and log.file to configure logging"),
    ignored("HIPE_COMPILE CTL_* IO_THREAD_POOL_SIZE DISTRIBUTION_BUFFER_SIZE MAX_NUMBER_OF_* "
            "SCHEDULER_* SERVER_CODE_PATH PLUGINS_* DBG ALLOW_INPUT ERL_*",
            of_erlang),
    ignored("*", "Warren does not use it"),
};

constexpr Rule plugins[] = {
    applied("rabbitmq_management", "the HTTP API and the web UI listen on all addresses"),
    applied("rabbitmq_prometheus", "the metrics listener accepts connections on all addresses"),
    applied("rabbitmq_event_exchange", "it sets event_exchange.enabled"),
    applied("rabbitmq_{mqtt,stomp}", "it sets mqtt.enabled or stomp.enabled"),
    applied("rabbitmq_stream{,_management}", "it sets stream.enabled"),
    applied("rabbitmq_web_{mqtt,stomp}",
            "it sets web_mqtt.enabled or web_stomp.enabled, and enables the protocol over TCP too"),
    applied("rabbitmq_{management_agent,web_dispatch,shovel,shovel_management,peer_discovery_k8s,"
            "peer_discovery_common,message_deduplication} "
            "rabbitmq_{consistent_hash,random,recent_history,delayed_message}_exchange amqp_client "
            "rabbitmq_amqp1_0 rabbitmq_stream_common",
            "it is built in"),
    applied("rabbitmq_federation{,_common,_management,_prometheus} "
            "rabbitmq_{exchange,queue}_federation",
            "it is built in"),
    applied("rabbitmq_auth_backend_{cache,http,ldap,oauth2} oauth2_client",
            "it is built in, and used if auth_backends names it"),
    applied("rabbitmq_auth_mechanism_ssl",
            "it is built in, and used if auth_mechanisms names EXTERNAL"),
    applied("rabbitmq_trust_store", "it sets trust_store.enabled"),
    refused("*auth* *trust*", unknown_auth),
    refused("rabbitmq_peer_discovery_* autocluster rabbitmq_clusterer", no_discovery),
    ignored("*", "Warren does not load plugins, and has no built-in replacement for this one"),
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
