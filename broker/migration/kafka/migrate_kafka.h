// Copies Kafka's topics with their offsets, follows them until their clients have stopped, copies
// the groups' offsets, compares both clusters, and opens the topics to producers.
// docs/internals/decisions/0066-migrating-from-kafka.md.
#pragma once

#include "broker/migration/kafka/kafka_plan.h"
#include "broker/migration/migrate.h"

namespace warren::migration {

// Blocks. After an error, a stop or a kill, calling it with the same plan resumes the migration.
Outcome<Completion> migrate_kafka(const KafkaPlan& plan);

}  // namespace warren::migration
