// TopicParts: writes the topics of a group's retained stores to snapshots, one part for each range
// of ordinals. It tracks what this replica has stored, which is not replicated state. Owned by
// QueueParts; pure. docs/internals/decisions/0029-retained-messages.md.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "broker/queue/state/machine.h"
#include "broker/raft_group/group_state.h"

namespace warren::queue_group {

class TopicParts {
 public:
  using Parts = std::vector<raft_group::StatePart>;

  static constexpr char key_prefix = 't';

  explicit TopicParts(std::uint64_t segment_span) : span_(std::min(segment_span, max_span)) {}

  // As in QueueParts. REQUIRES: record.retained.
  void add_changes(const queue::QueueRecord& record, bool everything, Parts& parts);
  void add_deletions(QueueId removed, Parts& parts);

  // Call it once a store's record is restored, and before its topics are.
  void expect(const queue::QueueRecord& record);
  // Returns false if the part is malformed.
  bool restore(std::string_view bytes, queue::Machine& machine);
  // True if every restored message has its topic.
  bool is_complete() const { return missing_ == 0; }

 private:
  static constexpr std::uint64_t max_span = 1024;  // part of the stored format

  struct Stored {
    Ordinal end;                              // later topics have not been written
    std::map<Ordinal, std::uint64_t> counts;  // of the topics in each part, by its start
  };

  void write(const queue::QueueRecord& record, Ordinal start, Parts& parts);

  std::uint64_t span_;
  std::map<QueueId, Stored> stored_;
  std::uint64_t missing_ = 0;
};

}  // namespace warren::queue_group
