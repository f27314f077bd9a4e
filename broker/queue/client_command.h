// What a node's front end asks of a group, in order, through its session: each becomes part of a
// numbered batch and has exactly one outcome. Pure values: any thread, moved between them.
// The leader resolves what names a checkout before it proposes the batch (docs/internals/design.md
// §3).
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/admin/message_change.h"
#include "broker/queue/backup/restored_state.h"
#include "broker/queue/content.h"
#include "broker/queue/fencing.h"
#include "broker/queue/moves/move_action.h"
#include "broker/queue/part_id.h"
#include "broker/queue/preparation.h"
#include "broker/queue/state/duplicate_window.h"
#include "broker/queue/state/publisher_book.h"
#include "broker/queue/transactions/transaction_id.h"

namespace warren::queue {

// Whom an outcome is for: opaque to everything below the front end, never written to the log.
struct Origin {
  std::uint64_t channel = 0;  // key given by the front end, never reused by this node's incarnation
  std::uint64_t tag = 0;      // the channel's own: publish sequence number, request number, …
};

// A body that goes ahead of its message, part by part, as its session names it: by the channel's
// Origin::channel and a number, for the messages of a transaction wait together. None: the body is
// with its message.
using UploadId = Strong<struct UploadIdTag, std::uint64_t>;
constexpr unsigned upload_number_bits = 24;
// REQUIRES: channel < 2^40. A number may be used again once its message is published or dropped.
constexpr UploadId upload_of(std::uint64_t channel, std::uint32_t number) {
  return UploadId(channel << upload_number_bits | (number & ((1u << upload_number_bits) - 1)));
}
constexpr std::uint64_t channel_of(UploadId upload) {
  return upload.value >> upload_number_bits;
}

// The next octets of an upload. Kept for its session until a Publish or a DropUpload names it.
struct Part {
  Origin origin;
  UploadId upload;
  Content octets;  // a body and nothing else
  // Those of its message, so that it follows a queue that has moved. They are not in the log.
  boost::container::small_vector<QueueId, 4> queues{};
};

// Forgets an upload, as when its channel closes. Nothing to forget is fine.
struct DropUpload {
  Origin origin;
  UploadId upload;
};

// Keeps what is about to be read of a stream, though its retention drops it meanwhile: until a
// DropUpload of that name, and within bounds (queue/stream/stream_holds.h).
// From feature level 3, the large body of a message in any queue can be held, for a browser.
struct Hold {
  Origin origin;
  UploadId name;  // as an upload's
  QueueId queue;
  MessageId message;  // whose large body; none: all messages that are there
};

// One message into one or more queues of this group.
struct Publish {
  Origin origin;
  Content content;
  UploadId upload;                  // its body begins with these parts, and content.body ends it
  std::uint64_t upload_octets = 0;  // of the parts together: with any other number it is refused
  boost::container::small_vector<QueueId, 4> queues;
  bool persistent = false;               // delivery_mode 2
  bool names_refusers = false;           // level 4: see refusal_bit()
  bool needs_queue = false;              // it is confirmed only by a queue; not in the log
  std::optional<std::uint8_t> priority;  // none: what the queue says
  std::optional<std::uint64_t> ttl_ms;   // `expiration`, already validated
  std::uint64_t delay_ms = 0;            // `x-delay`: ready so much later than it is committed
  DuplicateKey duplicate;                // of `x-deduplication-header`, or none
  PublisherSequence sequence;            // or none; its name lives as long as the content's owner
  Preparation preparation;               // of `x-prepare-id` and the like, or none
  RestoredState restored;                // of a message from a backup, or none
  FencingToken fencing_token;            // level 4: a StreamIndex may refuse a fenced connection
};

// A handed-out message, by what it is and by which handing-out is meant.
struct Held {
  MessageId message;
  CheckoutId checkout;
  auto operator<=>(const Held&) const = default;
};

// No leader has this term, so every version refuses a settle that names it. It replaces the
// checkout in an ack of a message that is no longer held, so that the leader counts that ack.
constexpr CheckoutId lost_checkout{Term(std::uint64_t{1} << 62), 0};

enum class SettleKind : std::uint8_t {
  ack = 0,             // basic.ack, and the front end's own settle of an automatic ack
  reject = 1,          // basic.reject or basic.nack without requeue: dead-letter or drop
  requeue_nack = 2,    // basic.nack or basic.recover with requeue: acquired, not failed
  requeue_reject = 3,  // basic.reject with requeue, or a counted nack: a failed delivery
  requeue_lost = 4,    // channel or connection closed while holding: counts as a failed delivery
};
constexpr bool goes_back(SettleKind kind) {
  return kind >= SettleKind::requeue_nack;
}

// Ends holdings of one queue. A message that the leader knows to be held by somebody else is left.
struct Settle {
  Origin origin;
  QueueId queue;
  SettleKind kind = SettleKind::ack;
  std::vector<Held> messages;  // any order
  std::string annotations{};   // for each of the messages; see state/message_annotations.h
};

// Removes every message that is ready when the leader proposes it. Outcome value: how many.
struct Purge {
  Origin origin;
  QueueId queue;
};

// Seals the queue: it takes no more messages and its consumers are cancelled; the caller deletes it
// from the catalog afterwards. Outcome: ok with the number of ready messages, or 406 for a
// condition that does not hold.
struct Seal {
  Origin origin;
  QueueId queue;
  bool if_unused = false;
  bool if_empty = false;
  bool if_expired = false;     // level 5: the leader that resolves it must find the queue expired
  bool if_no_delayed = false;  // level 6: refused as in_use while the queue has a delayed message
};

// One step of an atomic transaction (level 3). Outcome: ok, or rejected with a TransactionRefusal.
// The value of ok is TransactionRefusal::full if the transaction is partial.
struct TransactionStep {
  Origin origin;
  TransactionAction action = TransactionAction::begin;
  TransactionId id;
  GroupId primary;
  // prepare and decide: the number of publishes, settled messages and part commands submitted. The
  // session and the leader leave out those that they cannot accept.
  std::uint64_t items = 0;
  std::vector<GroupId> secondaries;  // decide
  bool skips_full = false;           // a full queue misses its message instead of refusing the work
  bool skips_unreachable = false;    // coordinators do not wait for an unreachable local group
  // The next two need level 4. begin, prepare and decide: a queue refuses single publishes, as it
  // does outside transactions, and the others are stored. The transaction is then partial.
  bool allows_partial = false;
  bool is_partial = false;  // decide and commit: its settled messages are requeued instead
};

// A command for a replicated part, which defines the payload and the outcome. The outcome is
// queue_gone if the leader lacks that part, or if the cluster has not reached the part's level.
// The work of a transaction's primary may contain such commands. Each is checked against the state
// before the transaction, and one that is refused refuses the whole work.
struct PartCommand {
  Origin origin;
  PartId part{};
  std::string payload;
  QueueId restored_to{};  // if set, the payload is from a backup: see restore_to_queue()
};

// An operator's change of one message (level 4). Outcome: ok with a ChangeResult, or queue_gone.
struct ChangeMessage {
  Origin origin;
  QueueId queue;
  MessageChange change;
};

// One step of moving a queue to another group (level 4). MoveAction describes the outcomes.
struct MoveStep {
  Origin origin;
  MoveAction action = MoveAction::read_clock;
  QueueId queue;
  CatalogIndex epoch{};  // see catalog::QueueMove
  std::string payload{};
};

using ClientCommand = std::variant<Publish, Settle, Purge, Seal, Part, DropUpload, Hold,
                                   TransactionStep, PartCommand, ChangeMessage, MoveStep>;

// How one command ended. Equal neighbours are stored run-length.
enum class OutcomeCode : std::uint16_t {
  ok = 0,
  rejected = 1,       // publish refused (max-length, or parts of it were lost; a rollback that
                      // comes after the commit): basic.nack;
                      // hold: the message is gone
  queue_gone = 2,     // publish: counts as ok for a confirm; purge and seal: 404
  in_use = 3,         // seal with if_unused
  not_empty = 4,      // seal with if_empty
  timed_out = 5,      // not committed within the publish timeout: basic.nack
  session_ended = 6,  // this node was declared dead with the command undecided: basic.nack
  not_prepared =
      7,         // commit of a prepared message: no queue here has it; see service::ConfirmTracker
  repeated = 8,  // a sequenced producer's batch was stored before, at the offset in `value`
};

struct Outcome {
  OutcomeCode code = OutcomeCode::ok;
  std::uint64_t value = 0;  // purge, seal: messages; hold of all: the ordinal of the next one
  std::uint64_t first_offset = 0;  // of the stream that has taken a record batch
  bool operator==(const Outcome&) const = default;
};

// If a publish that `names_refusers` is rejected, its value has this bit for each queue that
// refused it. A value of 0 means that any of them may have. The modulus is prime, so that the
// queues of one group rarely share a bit.
constexpr std::uint64_t refusal_bit(QueueId queue) {
  return std::uint64_t{1} << (queue.value % 61);
}

// The value for a batch of which nothing was new. Any other has the offset of its first new record.
constexpr std::uint64_t only_duplicates = UINT64_MAX;

struct CommandOutcome {
  Origin origin;
  Outcome outcome;
};

}  // namespace warren::queue
