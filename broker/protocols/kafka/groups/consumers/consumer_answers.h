// Answers the heartbeats of KIP-848, and describes its groups. Pure.
#pragma once

#include "broker/protocols/kafka/groups/group.h"
#include "broker/protocols/kafka/groups/group_queries.h"

namespace warren::kafka {

// `group` is null if there is none of that name.
ConsumerAnswer answer_consumer(const Group* group, const ConsumerQuery& query);
// Sets the members of `description`, with their assignments in the classic format.
ConsumerGroupDetail describe_consumers(const ConsumerMembership& group,
                                       GroupDescription& description);

}  // namespace warren::kafka
