// What a program's node asks the leader of a queue group beside the log, and the type of each
// answer. Without a leader within the time limit the answer is a 541. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/queue/delivery.h"

namespace warren::queue_group {

// The answer that says "done" and no more.
struct Heard {};

// `consumer.number` is filled in on the way. Deliveries come only after the answer.
struct Consume {
  using Answer = ConsumerNumber;
  queue::Consumer consumer;
};
struct Cancel {
  using Answer = Heard;
  ConsumerNumber consumer;
};
// After the answer nothing comes that was handed out of that queue before the leader heard this.
struct GiveBack {
  using Answer = Heard;
  queue::Unseen unseen;
};
struct Get {
  using Answer = queue::GetReply;
  queue::GetRequest request;
};
struct Count {
  using Answer = queue::QueueCounts;
  QueueId queue;
};
// Some hundred KiB of messages from there on, or one, whoever holds them; nothing is handed out.
// This node's earlier commands show in the page; delayed messages do not. 404: the queue is gone.
struct Browse {
  using Answer = queue::BrowsedPage;
  QueueId queue;
  Ordinal from;
};
// Octets of a large body (queue::Delivery::parts). No octets: they are gone. After an error, ask
// again.
struct FetchPart {
  using Answer = std::optional<Bytes>;
  MessageId part;
};
// Where the tracked consumers of a stream begin. With a reset: that one, once it is committed.
// 404: no queue. 406: no stream, or one that may not be reset now.
struct Offsets {
  using Answer = queue::ReaderOffsets;
  QueueId queue;
  std::optional<queue::OffsetReset> reset;
};

using Question = std::variant<Consume, Cancel, GiveBack, Get, Count, Browse, FetchPart, Offsets>;
using Answer = std::variant<Heard, ConsumerNumber, queue::GetReply, queue::QueueCounts,
                            queue::BrowsedPage, std::optional<Bytes>, queue::ReaderOffsets>;

// The consumer's socket has taken so many deliveries: more may come. Consumers without acks say so
// by their settles instead.
struct Taken {
  ConsumerNumber consumer;
  std::uint64_t messages = 0;
};
// The consumer keeps what it holds above a lower one.
struct Prefetch {
  ConsumerNumber consumer;
  std::uint32_t prefetch = 0;
};
// A stream's consumer is done with these, and as many more may come. Where its reading is tracked
// they count as read, or (`read` is false) the next consumer begins with them.
struct Acknowledge {
  ConsumerNumber consumer;
  std::vector<Ordinal> offsets;
  bool read = true;
};

// A consumer's room for more. Nobody answers it.
using Credit = std::variant<Taken, Prefetch, Acknowledge>;

}  // namespace warren::queue_group
