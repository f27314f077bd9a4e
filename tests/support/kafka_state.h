// Finds Kafka's groups and transactional ids in a replica. REQUIRES: it has those parts.
#pragma once

#include "broker/protocols/kafka/groups/group_part.h"
#include "broker/protocols/kafka/groups/group_part_id.h"
#include "broker/protocols/kafka/transactions/transaction_part.h"
#include "broker/queue_group/queue_state.h"

namespace warren::tests {

inline const kafka::GroupTable& group_table_of(const queue_group::QueueState& state) {
  const auto& part = *state.replicated_parts().find(kafka::group_part_id)->part;
  return static_cast<const kafka::GroupPart&>(part).table();
}

inline const kafka::TransactionTable& transaction_table_of(const queue_group::QueueState& state) {
  const auto& part = *state.replicated_parts().find(kafka::transaction_part_id)->part;
  return static_cast<const kafka::TransactionPart&>(part).table();
}

}  // namespace warren::tests
