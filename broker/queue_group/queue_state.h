// QueueState: the state of a queue group: the sessions' ledger, the queue machine and the
// replicated parts, fed with the entries that command_codec reads. Pure; see group_state.h.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/queue/state/machine.h"
#include "broker/queue_group/codec/command_codec.h"
#include "broker/queue_group/entry_contents.h"
#include "broker/queue_group/index_meter.h"
#include "broker/queue_group/parts/part_set.h"
#include "broker/queue_group/queue_parts.h"
#include "broker/raft_group/group_state.h"

namespace warren::queue_group {

// What some applied entries did, for the leader's host and for storage.
struct QueueApplied {
  queue::Effects queues;
  ChangesByPart parts;
  struct Recorded {
    SessionId session;
    BatchNumber number;
    std::uint64_t bytes = 0;
    std::uint32_t messages = 0;  // publishes, and parts of large bodies
  };
  std::vector<Recorded> recorded;  // batches that got their outcome
  std::vector<SessionId> ended;
  // Entries that brought messages, with what they brought: for the cache of recent entries.
  std::vector<std::pair<EntryIndex, std::shared_ptr<const EntryContents>>> contents;
  bool wants_contents = true;  // a follower needs them only for readers
};

class QueueState final : public raft_group::GroupState {
 public:
  QueueState() : QueueState(QueueParts::default_span) {}
  explicit QueueState(std::uint64_t segment_span, const PartTypes& parts = {},
                      IndexGauge gauge = {});
  QueueState(const QueueState&) = delete;
  QueueState& operator=(const QueueState&) = delete;

  // Error: the entry is malformed; nothing of it was applied. A malformed batch within a good entry
  // is recorded with an empty outcome and does nothing. It is also an error if the entry needs a
  // replicated part that this node lacks. The state is then unusable.
  Result<void> apply(EntryIndex index, Term term, const std::shared_ptr<const std::string>& data,
                     QueueApplied& applied);
  // A leader's first entry of its term.
  void apply_no_op(EntryIndex index, Term term);
  // An entry that is not the machine's (a configuration).
  void skip(EntryIndex index) { applied_ = index; }

  const queue::Machine& machine() const { return machine_; }
  const PartSet& replicated_parts() const { return replicated_parts_; }
  std::size_t memory_bytes() const;  // an estimate
  // True: nothing names the entry's messages; its record may go once a durable snapshot agrees.
  bool entry_dead(EntryIndex index) const { return !machine_.names_entry(index); }

  std::vector<raft_group::StatePart> take_parts(bool everything) override;
  // For a group without snapshots, which never calls take_parts().
  void discard_changes() { machine_.clear_changed(); }
  std::vector<raft_group::StatePart> parts() const override {
    return all_parts(QueueParts::Pages::whole);
  }
  Result<void> restore(const std::string& key, const std::string& octets) override;
  void read_parts_with(const PartReader& reader) override {
    machine_.streams().pages().store().set_reader(reader);
  }
  std::string_view damage() override { return machine_.streams().pages().store().damage(); }
  void on_snapshot_durable() override { machine_.streams().pages().store().on_snapshot_durable(); }
  Result<void> on_restored() override;

 private:
  std::vector<raft_group::StatePart> digested_parts() const override {
    return all_parts(QueueParts::Pages::summarised);
  }
  std::vector<raft_group::StatePart> all_parts(QueueParts::Pages pages) const;
  raft_group::StatePart group_part() const;
  void end_unclaimed_sessions(QueueId queue, queue::Effects& effects);
  Result<void> apply_batch(const EntryBatch& batch, EntryIndex index, std::uint32_t& next_slot,
                           EntryContents& contents, QueueApplied& applied);

  queue::Machine machine_;
  QueueParts queue_parts_;
  PartSet replicated_parts_;
  IndexMeter index_meter_;
};

}  // namespace warren::queue_group
