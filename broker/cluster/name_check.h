// Asks who answers under a node's name before the catalog's leader registers a claimant
// (name_claim.h). Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "broker/catalog/definitions.h"
#include "broker/peers/questions.h"
#include "broker/peers/wire.h"

namespace warren::cluster {

// `known`: who has the name by the catalog. `own_process`: this node's. `done` comes within about a
// second, on any thread: how the claimant is refused, or nothing.
void ask_who_has_name(peers::Wire& wire, std::uint64_t own_process, const catalog::NodeInfo& known,
                      const proto::NodeAddress& claimant,
                      std::function<void(std::optional<proto::RegisterReply>)> done);

}  // namespace warren::cluster
