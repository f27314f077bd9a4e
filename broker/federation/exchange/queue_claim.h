// Finds an upstream queue that no other cluster uses, although clusters may have the same name.
// docs/internals/decisions/0058-exchange-links.md. One thread.
#pragma once

#include <chrono>
#include <cstdint>

#include "broker/federation/exchange/command_channel.h"
#include "broker/federation/exchange/upstream_names.h"

namespace warren::federation {

enum class ClaimHolder : std::uint8_t { nobody, this_cluster, another_cluster };

// The link's right to its upstream queue, according to the link's record.
enum class QueueTitle : std::uint8_t {
  none,
  inherited,  // a restore or a migration has passed it on
  used,       // the link has declared it before
};

// If the link's account may not declare the claim, nobody holds it.
CommandChannel::Pending<ClaimHolder> find_claim_holder(CommandChannel& commands,
                                                       UpstreamNames names);

// Returns `names`, or others if those are another cluster's. It declares only the claim. `patience`
// is how long it waits for the consumer of a link that has just ended. Without `may_rename`, a link
// continues to share a queue that it has used, and fails for any other.
CommandChannel::Pending<UpstreamNames> claim_queue(CommandChannel& commands, UpstreamNames names,
                                                   QueueTitle title,
                                                   std::chrono::milliseconds patience,
                                                   bool may_rename);

}  // namespace warren::federation
