// The addresses by which an operator steers nodes and copies.
#include <array>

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
};

}  // namespace

std::span<const DefinitionRoute> node_routes() {
  return routes;
}

}  // namespace warren::http
