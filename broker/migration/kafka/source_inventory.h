// What only a user who may describe Kafka's cluster can learn: the sizes of the topics, the topics
// that ACLs hide from that user, the SCRAM users and the ACLs. Calls block.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/migration/kafka/client/kafka_client.h"
#include "broker/migration/kafka/kafka_plan.h"
#include "broker/migration/kafka/topic_copy.h"

namespace warren::migration {

struct SourceInventory {
  std::map<std::string, std::map<std::int32_t, std::uint64_t>> bytes;  // by topic and partition
  std::vector<std::string> hidden_topics, users, acls;
  bool is_complete = true;  // false: ACLs may hide further topics and groups
};

Outcome<SourceInventory> take_source_inventory(KafkaClient& client, const KafkaPlan& plan,
                                               const TopicCopies& visible);

}  // namespace warren::migration
