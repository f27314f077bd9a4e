// TransactionWork: what one transaction publishes and settles in one group. Pure value: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/queue/client_command.h"
#include "broker/queue/effects.h"
#include "broker/queue/enqueue.h"

namespace warren::queue {

class BodyReferences;
class Machine;

// An Enqueue that owns its data. The message's bytes stay in the log entry.
struct StagedPublish {
  MessageId message;
  std::uint32_t size = 0, properties = 0;
  std::optional<std::uint8_t> priority;
  std::optional<std::uint64_t> ttl_ms;
  std::uint64_t delay_ms = 0;
  UploadKey upload;  // the session's, which retain() takes over; not in snapshots
  std::uint64_t upload_bytes = 0;
  DuplicateKey duplicate;
  std::string publisher;
  std::uint64_t sequence = 0;
  std::vector<QueueId> queues;
  std::vector<std::pair<std::string, DuplicateKey>> header_keys;  // for compacted streams
  std::vector<std::pair<std::string, OrderKey>> order_keys;       // by the value of x-order-key
  std::string index_key;                                          // for an indexed stream
  // The rest is kept only for a step that allows a partial result.
  std::vector<QueueId> full;  // further queues, which refuse it unless it is a duplicate
  // Only a primary accepts these two, so they are not in snapshots.
  Preparation preparation;
  RestoredState restored;
};

struct StagedSettle {
  QueueId queue;
  SettleKind kind = SettleKind::ack;
  std::vector<MessageId> messages;  // that the leader has accepted
  std::string annotations;
};

struct TransactionWork {
  std::vector<StagedPublish> publishes;
  std::vector<StagedSettle> settles;
  // These occur only until the step is applied, so they are not in snapshots.
  std::uint64_t part_commands = 0;  // the caller keeps them, and commits them after the step
  bool has_full_queue = false;
  bool has_refused_publish = false;  // by a full queue for which it is no duplicate
  TransactionRefusal refusal = TransactionRefusal::none;

  void add(const Enqueue& command, const Machine& machine);
  // `checked` is the verdict of the command's part.
  void add_part_command(Outcome checked);
  // The number of publishes, settled messages and part commands.
  std::uint64_t items() const;

  // Keeps the bodies until publish() or roll_back(), even if their session ends.
  void retain(BodyReferences& bodies);
  // Enqueues the messages as if they were published at `now`. Returns false if any was refused.
  bool publish(Machine& machine, BodyReferences& bodies, Stamp now, Effects& effects) const;
  void settle(Machine& machine, Effects& effects) const;
  // Requeues the settled messages instead, which counts as a failed delivery.
  void requeue(Machine& machine, Effects& effects) const;
  // Drops the publishes, and requeues the settled messages.
  void roll_back(Machine& machine, BodyReferences& bodies, Effects& effects) const;
};

}  // namespace warren::queue
