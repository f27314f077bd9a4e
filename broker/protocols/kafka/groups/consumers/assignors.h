// Computes the target of a group of KIP-848. Only leaders call it, so the algorithms are no part of
// the stored format. Pure. docs/internals/decisions/0069-kafka-consumer-protocol.md.
#pragma once

#include "broker/protocols/kafka/groups/consumers/consumer_membership.h"

namespace warren::kafka {

// Gives each subscribed partition to one of its subscribers.
group_action::Assign compute_target(const ConsumerMembership& group);

}  // namespace warren::kafka
