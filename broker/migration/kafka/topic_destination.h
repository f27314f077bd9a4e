// TopicDestination: the client of protocols/http/kafka/migration. An error may be temporary. A
// topic or a group that Warren refuses gets a `failure` instead. Calls block.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/migration/kafka/kafka_plan.h"
#include "broker/migration/kafka/topic_copy.h"

namespace warren::migration {

class TopicDestination {
 public:
  struct Definition {
    std::uint64_t existing_partitions = 0;
    bool is_resumed = false;
    std::vector<std::string> notes, omitted_settings;
    // A partition's limits, including those of policies. INT64_MAX means none.
    std::uint64_t max_bytes = 0, max_age_ms = 0, max_compacted_bytes = 0;
  };

  explicit TopicDestination(const KafkaPlan& plan);

  // The destination's `replicas`, its `free_queues`, and the topics that it is `copying`.
  Outcome<json::value> status() const;
  // Creates or updates the topic, which refuses producers until open().
  Outcome<Definition> define(TopicCopy& topic, bool is_dry_run) const;
  // Reads the positions and bounds. `trims` first deletes the records below the source's starts,
  // unless the topic is open.
  Outcome<> locate(TopicCopy& topic, bool trims) const;
  // Returns the refusal, which is empty if all offsets are stored.
  Outcome<std::string> store_offsets(const std::string& name, const SourceGroup& group,
                                     const TopicCopies& topics) const;
  Outcome<> open(const TopicCopy& topic) const;

 private:
  Outcome<json::value> post(const std::string& path, const json::value& body,
                            std::string& refusal) const;
  std::string path_of(const TopicCopy& topic) const;

  const Api& api_;
  const std::string root_;
};

}  // namespace warren::migration
