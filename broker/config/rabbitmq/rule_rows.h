// Helpers for writing the rule lists of rules.h, and the reasons that several rules share.
#pragma once

#include <string_view>

#include "broker/config/rabbitmq/rules.h"

namespace warren::config::rule_rows {

using Text = std::string_view;

constexpr Rule applied(Text names, Text reason, Text key = {}) {
  return {names, Treatment::applied, reason, {}, key};
}
constexpr Rule ignored(Text names, Text reason, Text holding = {}) {
  return {names, Treatment::ignored, reason, holding, {}};
}
constexpr Rule unknown_keys(Text names, Text reason) {
  return {names, Treatment::ignored, reason, {}, {}, true};
}
constexpr Rule refused(Text names, Text reason, Text holding = {}) {
  return {names, Treatment::refused, reason, holding, {}};
}

constexpr Text no_tls =
    "Warren does not have this TLS setting, and ignoring it could leave traffic unprotected. Use "
    "ssl_options with PEM files for clients and cluster.tls between nodes, and remove this setting";
constexpr Text unknown_auth =
    "Warren does not support this part of RabbitMQ's access control, and ignoring it could grant "
    "access. Remove it";
constexpr Text no_discovery =
    "Warren does not support peer discovery through AWS, Consul or etcd, so each node would form "
    "its own cluster. List the initial nodes in cluster_formation.classic_config.nodes, and remove "
    "this setting";
constexpr Text amqp10_built_in =
    "AMQP 1.0 is built in, and uses default_vhost and anonymous_login_user";
constexpr Text of_erlang = "it tunes the Erlang VM, which Warren does not use";

}  // namespace warren::config::rule_rows
