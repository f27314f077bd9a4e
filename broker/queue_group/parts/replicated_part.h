// ReplicatedPart: state that a protocol keeps in a queue group, beside the queues. It shares their
// log, sessions, transactions and snapshots. Its state must be a function of the log: it reads no
// clock and no catalog. A part that has applied no command must have an empty snapshot. Owned by a
// QueueState, on the group's reactor; pure. docs/internals/design.md, "Replicated parts".
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/state_part.h"
#include "broker/queue/backup/time_shift.h"
#include "broker/queue/client_command.h"
#include "broker/queue/stamp_clock.h"
#include "broker/queue/stream/stream_index.h"
#include "broker/queue_group/parts/part_leader.h"
#include "broker/queue_group/queries.h"

namespace warren::queue_group {

struct LedGroup;  // leader/leader_config.h

struct PartContext {
  SessionId session;     // that has sent the command, or that has ended
  Stamp now;             // the log entry's
  PartChanges& changes;  // append to it
};

struct PartBackupPage {
  // A restore passes each item to this part in the queue's new group, unless it omits that queue.
  // With PartType::restore_to_vhost, the queue may be in any group, and an item without a queue
  // belongs to its vhost.
  struct Item {
    QueueId queue;
    std::string bytes;
    std::string vhost{};
  };
  static constexpr std::size_t max_cursor_bytes = 240;

  std::vector<Item> items;  // about a MiB at most
  std::string cursor;       // empty after the last page
};

class ReplicatedPart {
 public:
  virtual ~ReplicatedPart() = default;

  // --- Changes, in the order of the log. A payload may be malformed.

  virtual queue::Outcome apply(const queue::PartCommand& command, const PartContext& context) = 0;
  // Checks a command within a transaction, against the state before that transaction. Any outcome
  // but ok refuses the whole transaction.
  virtual queue::Outcome check(const queue::PartCommand& /*command*/, Stamp /*now*/) const {
    return {queue::OutcomeCode::rejected};
  }
  // Applies a command that check() has accepted, in the same log entry. It cannot fail.
  virtual void commit(const queue::TransactionId& /*id*/, const queue::PartCommand& command,
                      const PartContext& context) {
    apply(command, context);
  }
  // That node's incarnations up to `context.session` have ended, with all their connections.
  virtual void end_session(const PartContext& /*context*/) {}
  // The queue was deleted. For a queue that the machine never had, this call may not come.
  virtual void remove_queue(QueueId /*queue*/, PartChanges& /*changes*/) {}
  // See queue::MakeStreamIndex.
  virtual std::unique_ptr<queue::StreamIndex> make_index(queue::QueueRecord& /*record*/,
                                                         queue::BodyReferences& /*bodies*/) {
    return nullptr;
  }

  // --- Reading.

  // Returns nothing to refuse the query. A leader that was replaced may still be asked.
  virtual std::optional<Bytes> answer(const PartQuery& query) const = 0;
  // An estimate, without its indexes.
  virtual std::size_t memory_bytes() const = 0;
  // Called when this replica begins to lead. Returns null if the part has no work on the leader.
  virtual std::unique_ptr<PartLeader> lead(const LedGroup& /*group*/,
                                           queue::StampClock /*clock*/) const {
    return nullptr;
  }

  // --- Snapshots, with keys that start with one of PartType::key_prefixes.

  // Appends the whole state. Replicas that have applied the same entries must append the same.
  virtual void snapshot(std::vector<StatePart>& parts) const = 0;
  // Appends what was changed or deleted since the previous call or the restore, and with
  // `everything` the rest too.
  virtual void take_changes(bool everything, std::vector<StatePart>& parts) = 0;
  // Called on a new part, after the queues were restored. Returns false if malformed.
  virtual bool restore(std::string_view key, std::string_view bytes) = 0;
  // Follows the last restore(). Returns false if the snapshot was incomplete.
  virtual bool on_restored() { return true; }

  // --- Backups. By default they omit the part. The messages of indexed streams are always in them.

  // `cursor` is empty, or comes from the previous page, which another replica may have listed.
  virtual PartBackupPage back_up(std::string_view /*cursor*/) const { return {}; }
  // Applies an item's bytes, possibly for the second time. `queue` is its queue's new id.
  virtual queue::Outcome restore_backup(QueueId /*queue*/, std::string_view /*bytes*/,
                                        const queue::TimeShift& /*shift*/,
                                        const PartContext& /*context*/) {
    return {queue::OutcomeCode::rejected};
  }
};

}  // namespace warren::queue_group
