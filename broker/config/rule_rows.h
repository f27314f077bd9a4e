// How the lists of rules.h are written, and the reasons that several of them give.
#pragma once

#include <string_view>

#include "broker/config/rules.h"

namespace warren::config::rule_rows {

using Text = std::string_view;

constexpr Rule applied(Text names, Text reason, Text key = {}) {
  return {names, Treatment::applied, reason, {}, key};
}
constexpr Rule passed_over(Text names, Text reason, Text holding = {}) {
  return {names, Treatment::passed_over, reason, holding, {}};
}
constexpr Rule refused(Text names, Text reason, Text holding = {}) {
  return {names, Treatment::refused, reason, holding, {}};
}

constexpr Text no_tls =
    "Warren speaks no TLS yet, and would serve in the clear. End TLS at a proxy in front of it, "
    "and "
    "remove this";
constexpr Text no_oauth =
    "Warren has no OAuth 2 yet, and would check only its own users. Give clients users of "
    "Warren's (load_definitions), and remove this";
constexpr Text no_ldap =
    "Warren has no LDAP yet, and would check only its own users. Give clients users of Warren's "
    "(load_definitions), and remove this";
constexpr Text own_users =
    "Warren checks only its own users: it asks no LDAP, OAuth 2 or HTTP server. Give clients users "
    "of Warren's (load_definitions), and remove this";
constexpr Text no_discovery =
    "Warren asks neither AWS, Consul nor etcd for its nodes, and each would serve alone. Name the "
    "founders in cluster_formation.classic_config.nodes, and remove this";
constexpr Text other_protocol =
    "Warren speaks AMQP 0-9-1 only: clients of MQTT, STOMP, AMQP 1.0 and the stream protocol "
    "cannot "
    "connect";
constexpr Text no_federation =
    "Warren runs no federation links: a shovel moves messages between brokers";
constexpr Text of_erlang = "it tunes Erlang's machine, and Warren has none";

}  // namespace warren::config::rule_rows
