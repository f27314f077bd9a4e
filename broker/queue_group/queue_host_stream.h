// What a QueueHost keeps for one session's stream. Included by its sources only.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/queue_group/outbox.h"
#include "broker/queue_group/queue_host.h"
#include "broker/queue_group/stream_filter.h"
#include "broker/selector/expression.h"

namespace warren::replica {

// Contents of one entry, on their way; shared by all deliveries that wait for them.
struct QueueHost::Wanted {
  bool arrived = false;
  std::shared_ptr<const EntryContents> contents;  // null though arrived: the entry is gone
};

// A body that went ahead in one part, and is no larger, comes with its message as if it had not.
inline constexpr std::uint32_t joined_octets = 64u << 10;

struct QueueHost::PendingDelivery {
  queue::Delivery delivery;
  std::shared_ptr<Wanted> wanted;  // null: no delivery
  session::RequestId get;          // set: the answer to this request
  std::uint64_t ready_left = 0;
  bool receipt = false;          // no delivery: the request is answered behind what went before
  bool cancelled = false;        // no delivery: its consumer hears that the leader ended it
  std::shared_ptr<Wanted> part;  // null: it has no such body

  bool arrived() const { return !wanted || (wanted->arrived && (!part || part->arrived)); }
};

// Null: settled or purged while it was read, and nobody has it.
inline const queue::Content* content_at(const std::shared_ptr<const EntryContents>& contents,
                                        Slot slot) {
  return contents && slot.value < contents->messages.size() ? &contents->messages[slot.value]
                                                            : nullptr;
}

// Judges messages for one consumer that has a filter. Lives as long as that; queue_host_select.cpp.
class QueueHost::Judge : public queue::Selector {
 public:
  Judge(QueueHost& host, const queue::Consumer& consumer);
  queue::Choice choose(MessageId message) override;
  std::size_t weight() const override { return wanted_ ? wanted_->weight() : 1; }
  void expect(MessageId message) override;
  void pause() override { reading_.clear(); }

 private:
  std::shared_ptr<Wanted> read(EntryIndex entry, std::size_t most);

  QueueHost& host_;
  // None: a newer node's, which this one does not understand. It wants nothing.
  std::optional<selector::Expression> wanted_;
  std::map<EntryIndex, std::shared_ptr<Wanted>> reading_;
};

struct QueueHost::WaitingRequest {
  SessionId session;
  session::StreamEpoch epoch;
  session::RequestId id;
  StreamRequest request;
  std::optional<queue::ResetAsked> reset = {};  // of an OffsetsRequest: under way
};

struct QueueHost::PendingLetter {
  DeadLetterFeed::Next next;
  std::shared_ptr<Wanted> wanted;
};

// A part that was asked for by itself.
struct QueueHost::PendingPart {
  SessionId session;
  session::StreamEpoch epoch;
  session::RequestId id;
  Slot slot;
  std::shared_ptr<Wanted> wanted;
  CameFrom from;
  std::size_t paid = 0;  // octets that were taken from the turns' for it
};

// A browse's answer, once all of its contents are there.
struct QueueHost::PendingPage {
  SessionId session;
  session::StreamEpoch epoch;
  session::RequestId id;
  BrowseReply said;  // without contents
  std::vector<std::shared_ptr<Wanted>> wanted;
};

struct QueueHost::Stream {
  struct Incoming {
    session::Batch batch;
    Result<DecodedBatch> decoded;
  };

  Stream(SessionId session, Term term, const session::Ledger& ledger, std::uint64_t window)
      : stream(session, term, ledger, window) {}

  session::HostStream stream;
  bool attached = false;  // the dispatcher knows it
  std::deque<Incoming> incoming;
  Outbox<PendingDelivery> outbox;
  ReaderFilters filters;
  std::map<ConsumerNumber, session::RequestId> consumes;  // asked of the dispatcher
};

}  // namespace warren::replica
