// Deliveries: sends the messages that the dispatcher hands out to their sessions: in order, once
// their contents are available, and within a byte budget per turn. A part of QueueLeader; pure.
#pragma once

#include <map>
#include <memory>

#include "broker/queue/dispatch/dispatcher.h"
#include "broker/queue_group/leader/contents.h"
#include "broker/queue_group/leader/outbox.h"
#include "broker/queue_group/leader/reconciler.h"
#include "broker/queue_group/leader/session_streams.h"
#include "broker/queue_group/stream_filter.h"

namespace warren::queue_group {

class Deliveries {
 public:
  Deliveries(const LedGroup& group, SessionStreams& streams, queue::Dispatcher& dispatcher,
             Contents& contents, const Reconciler& reconciler)
      : group_(group),
        streams_(streams),
        dispatcher_(dispatcher),
        contents_(contents),
        reconciler_(reconciler) {}

  // For basic.get, `get` is the request to answer and `ready_left` the number of messages left.
  void add(const queue::Handout& handout, session::RequestId get = {},
           std::uint64_t ready_left = 0);
  // Cancel notices and receipts are sent after all earlier deliveries from the same queue to the
  // session.
  void add(const queue::CancelNotice& notice);
  void add_receipt(const Requester& requester, QueueId queue);
  // Sent after the consumer's earlier deliveries.
  void add_status(const Requester& requester, const queue::Consumer& consumer,
                  const queue::LinkStatus& status);
  // The deliveries that wait for the disk must not depend on an entry that regrouping has released.
  void on_regrouped(QueueId queue);
  void forget(SessionId session) { recipients_.erase(session); }
  void forget(SessionId session, ConsumerNumber consumer);

  // Sends at most `left` bytes plus one message, and deducts them from `left`. Returns true if more
  // work is ready. While that limit holds old messages back, as many bytes as the group grows are
  // sent in addition, so that a backlog shrinks however fast its publishers are.
  bool flush(CameFrom from, std::size_t& left);
  bool empty() const;
  bool may_have_unsent(QueueId queue) const;
  bool has_unsent(QueueId queue) const;  // exact, but visits every unsent delivery
  // Drops for messages whose contents are lost; the caller takes them out. A snapshot omits
  // messages that were settled during its transfer, and a forced recovery may lose the entries that
  // settled them.
  queue::Needs& lost() { return lost_; }

 private:
  struct Pending {
    queue::Delivery delivery;
    std::shared_ptr<const Wanted> wanted;  // null for a receipt, a status or a cancel notice
    Slot slot;                             // of the message in `wanted`
    session::RequestId request;            // the request that this answers, if any
    std::uint64_t ready_left = 0;
    std::shared_ptr<const Wanted> part;         // the body's only part, if it is delivered inline
    std::unique_ptr<queue::LinkStatus> status;  // set if `request` is a LinkRequest

    bool arrived() const { return !wanted || (wanted->arrived && (!part || part->arrived)); }
  };
  struct Recipient {
    Outbox<Pending> outbox;
    ReaderFilters filters;
  };
  class EventBuilder;

  Recipient* recipient(SessionId session);
  void read_ahead(const queue::Handout& handout);
  bool flush_sessions(CameFrom from, std::size_t& left);
  std::size_t flush(SessionId session, Recipient& to, CameFrom from, std::size_t limit);
  bool fill(Pending& pending) const;
  bool note_lost(const queue::Delivery& delivery, bool filled);
  void send_to_reader(SessionId session, Recipient& to, Pending& pending, bool filled,
                      EventBuilder& builder);
  void answer(Pending& pending, bool filled, EventBuilder& builder);

  const LedGroup& group_;
  SessionStreams& streams_;
  queue::Dispatcher& dispatcher_;
  Contents& contents_;
  const Reconciler& reconciler_;
  std::map<SessionId, Recipient> recipients_;
  std::map<CameFrom, SessionId> flushed_;  // the session served last, for round-robin
  EntryIndex read_ahead_of_;               // the entry that last triggered a read-ahead
  queue::Needs lost_;
  std::size_t exempt_bytes_ = 0;  // of old messages, which are not deducted
  bool is_held_back_ = false;     // the last flush of old messages used up its limit
  bool more_ = false;
};

}  // namespace warren::queue_group
