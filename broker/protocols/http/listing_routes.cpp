// The addresses that list what the inspector sees, by GET.
#include <array>

#include "broker/protocols/http/counters.h"
#include "broker/protocols/http/listers.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

constexpr std::array routes{
    Route{"overview", get_overview},
    Route{"whoami", get_whoami},
    Route{"nodes", get_nodes},
    Route{"nodes/:name", get_nodes},
    Route{"nodes/:name/memory", get_node_memory},
    Route{"nodes/:name/memory/relative", get_node_memory},
    Route{"queues", get_queues},
    Route{"queues/detailed", get_detailed_queues},
    Route{"queues/quorum/:vhost/:name/status", get_quorum_status},
    Route{"queues/:vhost", get_queues},
    Route{"queues/:vhost/:name", get_queues},
    Route{"queues/:vhost/:queue/bindings", get_bindings},
    Route{"queues/:vhost/:queue/publishers", get_publishers},
    Route{"exchanges", get_exchanges},
    Route{"exchanges/:vhost", get_exchanges},
    Route{"exchanges/:vhost/:name", get_exchanges},
    Route{"exchanges/:vhost/:exchange/bindings/:end", get_bindings},
    Route{"bindings", get_bindings},
    Route{"bindings/:vhost", get_bindings},
    Route{"bindings/:vhost/e/:from/:kind/:to", get_bindings},
    Route{"bindings/:vhost/e/:from/:kind/:to/:key", get_bindings},
    Route{"connections", get_connections},
    Route{"connections/:name", get_connections},
    Route{"connections/username/:user", get_connections},
    Route{"connections/:connection/channels", get_channels},
    Route{"channels", get_channels},
    Route{"channels/:name", get_channels},
    Route{"consumers", get_consumers},
    Route{"consumers/:vhost", get_consumers},
    Route{"vhosts", get_vhosts},
    Route{"vhosts/:name", get_vhosts},
    Route{"vhosts/:vhost/permissions", get_permissions},
    Route{"vhosts/:vhost/connections", get_connections},
    Route{"vhosts/:vhost/channels", get_channels},
    Route{"users", get_users},
    Route{"users/:name", get_users},
    Route{"users/:user/permissions", get_permissions},
    Route{"permissions", get_permissions},
    Route{"permissions/:vhost/:user", get_permissions},
    Route{"auth/attempts/:node", get_auth_attempts},
    Route{"auth/attempts/:node/source", get_auth_attempts},
    Route{"cluster-name", get_cluster_name},
    Route{"health/checks/ready-to-serve-clients", get_ready_to_serve_clients},
    Route{"health/checks/is-in-service", get_ready_to_serve_clients},
    Route{"health/checks/alarms", get_alarms},
    Route{"health/checks/local-alarms", get_local_alarms},
    // Vhosts have no state of their own here, and there are no mirrors.
    Route{"health/checks/virtual-hosts", get_ready_to_serve_clients},
    Route{"health/checks/node-is-mirror-sync-critical", get_ready_to_serve_clients},
    Route{"health/checks/certificate-expiration/:within/:unit", get_certificate_expiration},
    Route{"health/checks/port-listener/:port", get_port_listener},
    Route{"health/checks/protocol-listener/:protocol", get_protocol_listener},
    Route{"health/checks/node-is-quorum-critical", get_quorum_critical},
    Route{"health/checks/below-node-connection-limit", get_connection_limit},
    Route{"health/checks/reached-target-cluster-size", get_cluster_size},
    Route{"health/checks/metadata-store/initialized", get_catalog_health},
    Route{"health/checks/metadata-store/initialized/with-data", get_catalog_health},
    Route{"health/checks/quorum-queues-without-elected-leaders/all-vhosts", get_leaderless_queues},
    Route{"health/checks/quorum-queues-without-elected-leaders/all-vhosts/pattern/:pattern",
          get_leaderless_queues},
    Route{"health/checks/quorum-queues-without-elected-leaders/vhost/:vhost",
          get_leaderless_queues},
    Route{"health/checks/quorum-queues-without-elected-leaders/vhost/:vhost/pattern/:pattern",
          get_leaderless_queues},
    Route{"healthchecks/node", get_node_health},
    Route{"healthchecks/node/:name", get_node_health},
    Route{"warren/groups", get_groups},
    Route{"warren/digests", get_digests},
    Route{"warren/message-sizes", get_message_sizes},
    Route{"warren/status", get_status},
    Route{"warren/ready", get_ready, false},
};

}  // namespace

std::span<const Route> listing_routes() {
  return routes;
}

}  // namespace warren::http
