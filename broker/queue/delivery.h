// What a front end and a queue's leader say to each other beside the log: consumers, deliveries,
// gets and attach claims. Volatile: a new leader learns it again by attach (design §4).
// Pure values: any thread, moved between them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/error.h"
#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/content.h"
#include "broker/queue/stream/stream_reading.h"

namespace warren::queue {

// When a consumer was registered, as the leader that did so counts. Orders a queue's consumers
// under all leaders. None: that is still to come.
struct Seniority {
  Term term;
  std::uint64_t counter = 0;
  auto operator<=>(const Seniority&) const = default;
};

// A consumer as its node registers it; `number` is given once by the front end and names the
// consumer to every leader, in order of registration.
struct Consumer {
  ConsumerNumber number;
  QueueId queue;
  std::string tag;             // for listings only
  std::uint64_t channel = 0;   // Origin::channel of its channel
  std::uint32_t prefetch = 0;  // 0: unlimited (bounded by the dispatcher's own byte window)
  bool no_ack = false;         // the front end settles what it has handed to the socket
  bool exclusive = false;
  std::int32_t priority = 0;             // x-priority
  std::optional<StreamReading> reading;  // of a stream, and of nothing else
  std::string filter;                    // x-filter, in SQL; empty: it wants every message
  Seniority seniority{};
  // Link credit: the number of deliveries that it may get in its lifetime, and how many it has had.
  // Its node and the leader each count; a claim replaces the leader's count.
  static constexpr std::uint64_t unlimited = UINT64_MAX;
  std::uint64_t delivery_limit = unlimited;
  std::uint64_t delivered = 0;
  FencingEpoch fencing_epoch{};  // a higher one replaces this consumer: see ConsumerTakeover

  bool has_link_credit() const { return delivered < delivery_limit; }
};

// The leader's view of a consumer with link credit.
struct LinkStatus {
  std::uint64_t available = 0;  // at most this many messages wait for it
  std::uint64_t delivered = 0;  // its node has missed a delivery if it has counted fewer
  bool at_end = false;          // the queue has nothing more for it
  // Set instead of the other fields if the consumer pulls: the offset after the stream's last row.
  std::optional<Ordinal> end{};
};

struct ConsumeReply {
  ConsumerNumber number;
  std::optional<Error> error;   // 404 queue gone, 403 exclusive use
  std::optional<Ordinal> next;  // of a stream: where it begins
  Seniority seniority{};
};

struct Delivery {
  ConsumerNumber consumer;  // none: the answer to a get
  QueueId queue;
  Held held;
  Term entry_term;  // of the entry that holds the message: (index, term, slot)
  bool redelivered = false;
  std::uint32_t delivery_count = 0;  // failed deliveries so far
  std::optional<Ordinal> offset;     // in a stream: nothing is held then, `held` has no checkout
  // In a stream, counts the consumer's deliveries from 1. For a consumer with a fencing epoch, it
  // is the message's ordinal plus 1, from which any node derives the same packet id. Otherwise 0.
  std::uint64_t number = 0;
  std::vector<BodyPart> parts;  // the body begins with these, to be fetched; as a rule none
  Content content;
  std::uint32_t acquired_count = 0;  // how often it came back, failed or not
  // The group that has its body. The receiving node sets it at least if the queue has moved.
  GroupId group{};
};

struct GetRequest {
  Origin origin;
  QueueId queue;
  bool no_ack = false;
  // The session's earlier acks must be applied first, because they release order keys. Only the
  // session reads this.
  bool follows_acks = false;
};

struct GetReply {
  Origin origin;
  std::optional<Delivery> delivery;  // nothing: empty (or gone, with an error)
  std::uint64_t ready_left = 0;      // after this one
  std::optional<Error> error;
};

// Some of a queue's messages, read by nobody's consumer: nothing is handed out. Each has its place
// as `offset`, and a checkout if somebody holds it.
struct BrowsedPage {
  std::vector<Delivery> messages;  // in order; those that went meanwhile are passed over
  Ordinal next;                    // where the page behind this one begins
  Ordinal end;                     // where the queue ended
};

// In a page of a Browse or a Scan, Delivery::number counts the further records of a batch, whose
// `offset` may be below the one that was asked for.
inline std::uint32_t records_in_page(const Delivery& message) {
  return static_cast<std::uint32_t>(message.number + 1);
}

// Deliveries that no client has seen go back, as if nobody had been handed them.
struct Unseen {
  QueueId queue;
  std::vector<Held> held;
  std::vector<ConsumerNumber> paused;  // handed nothing more until their prefetch is set
};

// The leader ended a consumer: its queue is gone, or it may no longer read it.
struct ConsumerCancelled {
  ConsumerNumber number;
};

// How far the leader has come for a consumer of a stream that is not sent everything.
struct ReadOn {
  ConsumerNumber number;
  std::uint64_t delivered = 0;  // messages, ever: whoever has not seen as many missed some
  Ordinal next;                 // of what is below, nothing more is sent
};

// Where a consumer of a stream stands when its session attaches.
struct StreamClaim {
  Ordinal next;                      // what it has not been delivered begins here
  std::uint64_t unacknowledged = 0;  // messages delivered
  std::uint64_t acknowledged = 0;    // messages, ever
  Ordinal read_through;              // everything below is acknowledged
  bool begun = false;                // something was delivered to it
  bool pulls = false;                // its node reads the stream; REQUIRES: feature level 4
};

// What one consumer says it holds when its session attaches.
struct Claim {
  Consumer consumer;  // number none: held by gets or by cancelled consumers
  QueueId queue;
  bool cancelled = false;  // basic.cancel was seen; only its holdings live on
  std::vector<Held> held;
  std::optional<StreamClaim> reading;
};

struct ClaimReply {
  // Old holdings with the checkout that replaces each under the new leader, in no order.
  struct Renewed {
    MessageId message;
    CheckoutId before;
    CheckoutId now;
  };
  std::vector<Renewed> renewed;
  std::vector<Held> refused;  // settled, or somebody else's by now; settling them does nothing
  std::vector<ConsumerNumber> cancelled;  // their queue is gone
  // They were away for too long, and count as registered now.
  std::vector<std::pair<ConsumerNumber, Seniority>> late;
};

struct QueueCounts {
  QueueId queue;
  std::uint64_t ready = 0;
  std::uint64_t unacknowledged = 0;
  std::uint64_t consumers = 0;
  std::uint64_t ready_bytes = 0;
  std::uint64_t delayed = 0;  // not ready yet
  std::uint64_t dead = 0;     // that it keeps until another queue has them
  std::uint64_t delayed_bytes = 0;
  std::uint64_t unacknowledged_bytes = 0;  // including those that are being settled
};

}  // namespace warren::queue
