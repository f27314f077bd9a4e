// Deliveries: decides when the messages that the dispatcher hands out go to their sessions: once
// their contents are there, in order, so many octets a turn. A part of QueueLeader; pure.
#pragma once

#include <map>
#include <memory>

#include "broker/queue/dispatcher.h"
#include "broker/queue_group/contents.h"
#include "broker/queue_group/outbox.h"
#include "broker/queue_group/reconciler.h"
#include "broker/queue_group/stream_filter.h"
#include "broker/queue_group/streams.h"

namespace warren::queue_group {

class Deliveries {
 public:
  Deliveries(const Led& group, Streams& streams, queue::Dispatcher& dispatcher, Contents& contents,
             const Reconciler& reconciler)
      : group_(group),
        streams_(streams),
        dispatcher_(dispatcher),
        contents_(contents),
        reconciler_(reconciler) {}

  // `get`: the request that it answers, with so many messages left.
  void add(const queue::Handout& handout, session::RequestId get = {},
           std::uint64_t ready_left = 0);
  // These two go behind all that the queue has handed to the session.
  void add(const queue::CancelNotice& notice);
  void add_receipt(const Asker& asker, QueueId queue);
  void forget(SessionId session) { recipients_.erase(session); }
  void forget(SessionId session, ConsumerNumber consumer);

  // Sends `left` octets and a message at most, and takes them from it. True: more is due at once.
  bool flush(CameFrom from, std::size_t& left);
  // Messages without octets, to be expelled; the caller empties it. A snapshot leaves out what was
  // settled while it travelled, and a forced recovery may lose the entries that settled it.
  queue::Needs& lost() { return lost_; }

 private:
  struct Pending {
    queue::Delivery delivery;
    std::shared_ptr<const Wanted> wanted;  // null: a receipt, or else a notice of a cancel
    session::RequestId request;            // that it answers
    std::uint64_t ready_left = 0;
    std::shared_ptr<const Wanted> part;  // of a body that is joined

    bool arrived() const { return !wanted || (wanted->arrived && (!part || part->arrived)); }
  };
  struct Recipient {
    Outbox<Pending> outbox;
    ReaderFilters filters;
  };
  class Parcel;

  Recipient* recipient(SessionId session);
  void read_ahead(const queue::Handout& handout);
  std::size_t flush(SessionId session, Recipient& to, CameFrom from, std::size_t limit);
  static bool fill(Pending& pending);
  bool note_lost(const queue::Delivery& delivery, bool filled);
  void send_to_reader(SessionId session, Recipient& to, Pending& pending, bool filled,
                      Parcel& parcel);
  void answer(Pending& pending, bool filled, Parcel& parcel);

  const Led& group_;
  Streams& streams_;
  queue::Dispatcher& dispatcher_;
  Contents& contents_;
  const Reconciler& reconciler_;
  std::map<SessionId, Recipient> recipients_;
  std::map<CameFrom, SessionId> flushed_;  // whose turn it was last
  EntryIndex read_ahead_of_;               // of which a stream's reader was handed something last
  queue::Needs lost_;
  bool more_ = false;
};

}  // namespace warren::queue_group
