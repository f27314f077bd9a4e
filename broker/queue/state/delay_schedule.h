// DelaySchedule: messages that are in a queue but not ready yet, and when they are due. A delayed
// message becomes ready when the log's time reaches its due time. A prepared message waits for its
// publisher's commit or rollback, and the publisher is asked when that is overdue. Replicated
// state, owned by a Machine; pure. docs/internals/decisions/0009-delayed-messages.md and
// 0017-prepared-publishes.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/base/ids.h"
#include "broker/queue/effects.h"
#include "broker/queue/enqueue.h"
#include "broker/queue/ledger/ledger.h"
#include "broker/queue/state/body_references.h"
#include "broker/queue/state/dead_letters.h"
#include "broker/queue/state/delayed_messages.h"
#include "broker/queue/state/prepared_messages.h"
#include "broker/queue/state/queue_record.h"
#include "broker/queue/state/queue_table.h"
#include "broker/queue/stream/stream_log.h"

namespace warren::queue {

class DelaySchedule {
 public:
  DelaySchedule(QueueTable& queues, BodyReferences& bodies, DeadLetters& dead_letters,
                StreamLog& streams)
      : queues_(queues), bodies_(bodies), dead_letters_(dead_letters), streams_(streams) {}

  // For both, the caller counts the reference to the message and marks the queue as changed.
  void delay(QueueRecord& record, const DelayedMessage& message);
  void prepare(QueueRecord& record, const Enqueue& command, std::uint32_t size);

  // Removes a prepared message, if it is there. The caller enqueues or discards it.
  // REQUIRES: record.prepared.
  std::optional<PreparedMessage> take_prepared(QueueRecord& record, const DuplicateKey& id);
  // Removes a delayed message, if it is there. The caller makes it ready or discards it.
  std::optional<DelayedMessage> take_delayed(QueueRecord& record, const DelayedTraits::Key& key);
  void make_ready(QueueRecord& record, const DelayedMessage& due, Stamp now, Effects& effects);
  // Releases a message that was taken and will not be enqueued.
  void discard(QueueRecord& record, MessageId message, Removal reason, Effects& effects);

  std::optional<Stamp> next_due() const { return due_.next(); }
  // Makes delayed messages ready and asks about overdue prepared ones, earliest first. Does a
  // bounded amount of work. What is left stays due.
  void release_due(Stamp now, Effects& effects);
  // Drops all delayed and prepared messages of the queue.
  void drop_all(QueueRecord& record, Removal reason, Effects& effects);
  // Schedules a queue that was read from a snapshot.
  void restore(const QueueRecord& record) { due_.move(record.id, std::nullopt, record.next_due()); }

 private:
  std::size_t release_delayed(QueueRecord& record, Stamp now, std::size_t limit, Effects& effects);
  std::size_t ask_publishers(QueueRecord& record, Stamp now, std::size_t limit, Effects& effects);

  QueueTable& queues_;
  BodyReferences& bodies_;
  DeadLetters& dead_letters_;
  StreamLog& streams_;
  DueQueues due_;
};

}  // namespace warren::queue
