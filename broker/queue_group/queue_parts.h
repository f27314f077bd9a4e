// QueueParts: divides a group's queues into snapshot parts, so that a snapshot of a long queue
// writes only the ranges that changed. It tracks what this replica has stored, which is not
// replicated state. Owned by a QueueState; pure. docs/internals/decisions/0022-index-segments.md.
//
// A segment is an aligned range of `span` ordinals of one priority level. The segment that takes
// the level's next message is open, and is stored in the queue's record. Earlier ones are closed,
// and each that has messages is a part. Below feature level 3 the record holds all messages.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "broker/queue/state/machine.h"
#include "broker/raft_group/group_state.h"

namespace warren::queue_group {

class QueueParts {
 public:
  using Parts = std::vector<raft_group::StatePart>;

  // Part of the stored format. Only tests use another span, to get segments from few messages.
  static constexpr std::uint64_t default_span = 4096;

  // REQUIRES: `span` is a power of two.
  explicit QueueParts(std::uint64_t span) : span_(span) {}

  // The form of the pages of a stream_log::Index. Whole ones may have to be read from the disk.
  enum class Pages : std::uint8_t { whole, summarised };

  // Appends all parts of all queues and their indexes. They depend only on the machine.
  void add_all(const queue::Machine& machine, Pages pages, Parts& parts) const;
  // Appends the parts that were deleted or changed since the previous call, and with `everything`
  // the unchanged ones too. REQUIRES: the caller stores them, and calls Machine::clear_changed().
  void add_changes(queue::Machine& machine, bool everything, Parts& parts);
  // Call it before the machine removes the queue.
  void on_removing(const queue::Machine& machine, QueueId id);

  // Returns false if the part is malformed, or if a record does not match its segments.
  // REQUIRES: a queue's segments come in order, and before its record.
  bool restore(std::string_view key, std::string_view bytes, queue::Machine& machine);
  // True if segments were restored without their queue's record.
  bool has_orphans() const { return !restoring_.empty(); }
  // The memory of the restored segments and pages that still wait for their queue's record.
  std::size_t waiting_bytes() const { return waiting_bytes_; }

 private:
  // The stored segments of one level.
  struct Stored {
    std::map<Ordinal, std::uint64_t> counts;  // of messages, by the segment's start
    std::uint64_t total = 0;
  };

  void add_queue(const queue::Machine& machine, QueueId id, bool everything, Parts& parts);
  void add_shrunk(QueueId id, const queue::MessageList& messages, bool everything, Stored& stored,
                  Parts& parts) const;
  void add_closed(QueueId id, const queue::Level& level, Stored& stored, Parts& parts) const;
  Ordinal end_of(const Stored& stored) const;
  bool restore_segment(std::string_view bytes);
  bool restore_record(std::string_view bytes, queue::Machine& machine);

  std::uint64_t span_;
  std::map<QueueId, std::map<queue::LevelNumber, Stored>> stored_;  // only queues with segments
  Parts deletions_;                                                 // of removed queues' segments
  std::map<QueueId, queue::LevelLists> restoring_;  // segments that wait for their record
  std::size_t waiting_bytes_ = 0;
};

}  // namespace warren::queue_group
