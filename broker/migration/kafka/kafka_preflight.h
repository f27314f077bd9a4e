// Prints the plan of a migration from Kafka, and finds the problems that can be foreseen. It
// changes neither cluster. Calls block.
#pragma once

#include "broker/migration/kafka/client/kafka_client.h"
#include "broker/migration/kafka/findings.h"
#include "broker/migration/kafka/kafka_plan.h"
#include "broker/migration/kafka/topic_copy.h"

namespace warren::migration {

// Returns false if the destination lacks space.
Outcome<bool> show_kafka_plan(const KafkaPlan& plan, KafkaClient& client, TopicCopies& topics,
                              const SourceGroups& groups, KafkaFindings& findings);

}  // namespace warren::migration
