// The value that each setting has for a topic, and where it comes from. Pure: any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/catalog/topics/topic_directory.h"

namespace warren::catalog {

// The fewest replicas that a queue group has, and a majority of them.
std::uint32_t replication_factor(const Snapshot& catalog);
std::uint32_t write_quorum(const Snapshot& catalog);

// The defaults that depend on the cluster and on the node.
struct TopicDefaults {
  std::uint32_t quorum = 1;
  std::uint64_t max_batch_bytes = 0;
};

enum class SettingSource : std::uint8_t {
  topic,
  stream,  // an argument of its first stream, or a policy
  default_value
};

struct DescribedSetting {
  const TopicSettingInfo* info = nullptr;
  std::string value;
  SettingSource source = SettingSource::default_value;
  std::string default_value;
};

// Sorted by name. The first form describes a topic that no argument or policy affects.
std::vector<DescribedSetting> describe_settings(const TopicDefinition& definition,
                                                const TopicDefaults& defaults);
std::vector<DescribedSetting> describe_settings(const Snapshot& catalog, const Topic& topic,
                                                const TopicDefaults& defaults);

}  // namespace warren::catalog
