// Finds keys that a compacted partition has lost at the source, but not in its copy. That happens
// if Kafka removes a tombstone before it was copied, which takes at least delete.retention.ms. The
// check reads both partitions once, side by side. Calls block.
#pragma once

#include "broker/migration/kafka/client/kafka_client.h"
#include "broker/migration/kafka/kafka_plan.h"
#include "broker/migration/kafka/topic_copy.h"

namespace warren::migration {

// Checks the partitions that are at risk, and sets the topic's `failure` if one has such keys.
Outcome<> check_deleted_keys(KafkaClient& client, const KafkaPlan& plan, TopicCopy& topic);

}  // namespace warren::migration
