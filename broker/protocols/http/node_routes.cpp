// The addresses by which an operator steers nodes, copies and queues.
#include <array>

#include "broker/protocols/http/operator.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

constexpr std::array routes{
    DefinitionRoute{"GET", "warren/members", get_members, Needs::login},
    DefinitionRoute{"POST", "warren/members/join", post_join},
    DefinitionRoute{"POST", "warren/members/leave", post_leave},
    DefinitionRoute{"POST", "warren/members/stay", post_leave},
    DefinitionRoute{"POST", "warren/members/forget", post_forget},
    DefinitionRoute{"POST", "warren/members/drain", post_drain},
    DefinitionRoute{"POST", "warren/members/revive", post_drain},
    DefinitionRoute{"GET", "warren/recovery", get_recovery},
    DefinitionRoute{"POST", "warren/recovery", post_recovery},
    DefinitionRoute{"GET", "warren/copies", get_copies, Needs::login},
    DefinitionRoute{"POST", "warren/copies/:what", post_copies},
    DefinitionRoute{"POST", "rebalance/queues", post_rebalance},
    DefinitionRoute{"GET", "warren/node", get_own_state, Needs::login},
    DefinitionRoute{"GET", "warren/node/settings", get_own_settings},
    DefinitionRoute{"GET", "warren/node/host", get_own_host},
    DefinitionRoute{"GET", "warren/node/addresses/:name", get_addresses},
    DefinitionRoute{"GET", "warren/node/log", get_own_log},
    DefinitionRoute{"GET", "warren/node/events", get_own_events},
    DefinitionRoute{"POST", "warren/node/log-level", post_log_level},
    DefinitionRoute{"POST", "warren/node/limits", post_resource_limits},
    DefinitionRoute{"POST", "warren/node/orders/:order", post_node_order},
    DefinitionRoute{"POST", "warren/authenticate", post_authenticate},
    DefinitionRoute{"DELETE", "warren/queues/:vhost/:name", delete_any_queue},
    DefinitionRoute{"DELETE", "warren/queues/:vhost/:name/contents", purge_any_queue},
    DefinitionRoute{"GET", "warren/queues/:vhost/:queue/messages", browse_any_queue},
    DefinitionRoute{"DELETE", "stream/super-streams/:vhost/:name", delete_super_stream},
};

}  // namespace

std::span<const DefinitionRoute> node_routes() {
  return routes;
}

}  // namespace warren::http
