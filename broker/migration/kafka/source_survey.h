// Reads the topics and groups that a plan selects from Kafka. An error may be temporary. What the
// user may not read gets a `failure` instead. Calls block.
#pragma once

#include "broker/migration/kafka/client/kafka_client.h"
#include "broker/migration/kafka/kafka_plan.h"
#include "broker/migration/kafka/topic_copy.h"

namespace warren::migration {

inline constexpr char unreadable_topic[] =
    "the user needs Kafka's permissions Read and DescribeConfigs on it";

// Updates the list of topics, their leaders and their bounds, and reads the settings of new ones.
Outcome<> survey_topics(KafkaClient& client, const KafkaPlan& plan, TopicCopies& topics);
Outcome<> survey_bounds(KafkaClient& client, TopicCopies& topics);
// Reads the settings of all topics again.
Outcome<> survey_settings(KafkaClient& client, TopicCopies& topics);
Outcome<SourceGroups> survey_groups(KafkaClient& client, const KafkaPlan& plan);

}  // namespace warren::migration
