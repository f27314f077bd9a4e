// LeaderMoves: a leader's share in moving queues. It runs the moves out of its group, one at a
// time. It also makes the group agree with the catalog after any switch, whoever began that: it
// installs or discards copies, and removes or resumes paused queues. A part of QueueLeader; pure.
// docs/internals/decisions/0040-moving-a-queue.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "broker/queue_group/codec/stream_codec.h"
#include "broker/queue_group/moves/move_context.h"
#include "broker/queue_group/moves/queue_mover.h"

namespace warren::queue_group {

class LeaderMoves {
 public:
  explicit LeaderMoves(const MoveContext& context) : context_(context) {}

  void on_applied(const queue::Effects& effects);
  // The result of a MoveWork.
  void on_result(const MoveWork::Id& id, const Result<queue::Outcome>& result, BootTime now);
  // Call it before dead letters are sent.
  void turn(BootTime now);
  BootTime next_deadline() const;
  // The term ends.
  void end();

  // A backup wants to read the group. Returns false while the group has a queue that the catalog
  // places elsewhere, or lacks one that has moved here.
  bool admit_backup(BootTime now);
  // Answers any question but MoveQuestion::claim. Returns nothing for a malformed request.
  std::optional<Bytes> answer(const MoveRequest& request) const;

 private:
  enum class Chore : std::uint8_t { abort, resume, discard, remove };
  using Chores = std::map<std::pair<QueueId, Chore>, BootTime>;

  const catalog::Snapshot& catalog() const { return context_.reconciler.snapshot(); }
  bool is_here(QueueId queue) const;
  void reconcile(BootTime now);
  void follow_moves(Chores& before, BootTime now);
  void reconcile_paused(Chores& before, BootTime now);
  void reconcile_copies(Chores& before, BootTime now);
  bool is_due(QueueId queue, Chore chore, Chores& before, BootTime now);
  void hold_dead_letters();
  void run_mover(BootTime now);
  MoveProgress progress_of(QueueId queue) const;

  MoveContext context_;
  std::map<QueueId, QueueMover> movers_;
  QueueId active_;          // the mover that is not resting, or was active last
  std::uint64_t rate_ = 0;  // in bytes per second
  CatalogIndex reconciled_at_;
  bool has_changed_ = true;  // since the last reconcile()
  Chores chores_;            // that are open, with the time at which each is done again
  std::set<QueueId> held_letters_;
  BootTime deadline_ = never;
};

}  // namespace warren::queue_group
