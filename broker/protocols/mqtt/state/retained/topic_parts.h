// TopicParts: writes the topics of a retained store to snapshots, one part for each range of
// ordinals. It tracks what this replica has stored, which is not replicated state. Owned by a
// RetainedStore; pure. docs/internals/decisions/0029-retained-messages.md.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "broker/base/state_part.h"
#include "broker/protocols/mqtt/state/retained/retained_topics.h"

namespace warren::queue {
struct QueueRecord;
}

namespace warren::mqtt {

class TopicParts {
 public:
  using Parts = std::vector<StatePart>;

  static constexpr char key_prefix = 't';

  // The messages that the record has now count as stored, and their topics must be restored.
  TopicParts(const queue::QueueRecord& record, std::uint64_t segment_span);

  // As in QueueParts.
  void add_all(const RetainedTopics& topics, Parts& parts) const;
  void add_changes(const RetainedTopics& topics, bool everything, Parts& parts);
  void add_deletions(Parts& parts) const;

  // The store that a part belongs to.
  static QueueId store_of(std::string_view bytes);
  // Returns false if the part is malformed.
  bool restore(std::string_view bytes, RetainedTopics& topics);

 private:
  static constexpr std::uint64_t max_span = 1024;  // part of the stored format

  void write(const RetainedTopics& topics, Ordinal start, Parts& parts);

  const queue::QueueRecord& record_;
  const std::uint64_t span_;
  Ordinal end_;                              // later topics have not been written
  std::map<Ordinal, std::uint64_t> counts_;  // of the topics in each part, by its start
};

}  // namespace warren::mqtt
