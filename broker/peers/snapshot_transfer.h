// SnapshotTransfer: the parts that bring one follower up to its leader's snapshot. It first sends
// the live entries that the follower lacks, until they have reached the newest snapshot, and then
// that snapshot's state. It blocks the thread that runs it.
// docs/internals/decisions/0073-catching-up.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "broker/base/clock.h"
#include "broker/peers/growth_credit.h"
#include "broker/peers/wire.h"
#include "proto/raft.pb.h"
#include "storage/live_entry_reader.h"
#include "storage/snapshot_store.h"

namespace warren::peers {

class SnapshotTransfer {
 public:
  using Write = std::function<bool(proto::SnapshotPart)>;  // returns false once the stream is over
  using Pause = std::function<bool(Milliseconds)>;         // returns false if the node is stopping

  SnapshotTransfer(storage::Database& database, storage::ReadPool& pool, const SnapshotJob& job,
                   Pause pause);

  bool prepare();  // returns false if no transfer can begin now
  // Returns the snapshot's index if all parts were written. REQUIRES: prepare() has succeeded.
  std::optional<raft::Index> run(Write write);

 private:
  template <typename Answer>
  std::optional<Answer> ask(std::function<Answer(SnapshotSource&)> question);
  std::unique_ptr<storage::SnapshotReader> stage_entries();
  bool keep_log();
  bool send_settled();
  bool send_entries(raft::Index limit);
  std::optional<storage::LiveEntryReader::Batch> read_batch(const storage::IndexRuns& wanted);
  bool send_state(storage::SnapshotReader& snapshot);
  bool send(proto::SnapshotPart part);

  storage::Database& database_;
  const SnapshotJob& job_;
  const Pause pause_;
  Write write_;
  storage::LiveEntryReader entries_;
  SnapshotSource::Start start_;
  raft::Index sent_;          // the follower has, or was sent, all live entries up to here
  proto::SnapshotPart head_;  // the fields that every part carries
  GrowthCredit credit_;
  std::uint64_t sent_bytes_ = 0;
};

}  // namespace warren::peers
