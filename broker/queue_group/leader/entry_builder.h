// EntryBuilder: decides what goes into a group's next log entry, and when that is proposed. A part
// of QueueLeader; pure.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "broker/queue/stamp_clock.h"
#include "broker/queue_group/dead_letter_job.h"
#include "broker/queue_group/leader/entries_in_flight.h"
#include "broker/queue_group/leader/resolver.h"
#include "broker/queue_group/moves/publish_throttle.h"

namespace warren::queue_group {

class EntryBuilder {
 public:
  EntryBuilder(const LedGroup& group, queue::Dispatcher& dispatcher, Reconciler& reconciler,
               queue::StampClock clock);

  void add(SessionId session, session::Batch batch);
  void add(queue::Needs& needs);  // moves the facts out of `needs`
  void add(const std::vector<DeadLetterAnswer>& letters);
  void on_applied() { in_flight_.applied(group_.state.applied()); }

  // Moves the waiting batches into the next entry, even if that is proposed later, so that a settle
  // gives its consumer credit immediately. Returns true if more work is ready.
  bool resolve(BootTime now);
  void flush_acks() {
    if (!next_.entry.batches.empty()) next_.due = BootTime(0);
  }
  bool propose(BootTime now);  // returns true if more work is ready
  BootTime next_deadline() const;

  // True if a client is waiting for an entry, that is, one with commands other than settles.
  bool awaited() const { return in_flight_.awaited(); }
  bool has_unproposed_marks() const { return unproposed_ || !next_.entry.marks.empty(); }
  bool has_unproposed_letters() const { return !next_.entry.dead_done.empty(); }
  const queue::StampClock& clock() const { return clock_; }
  PublishThrottle& throttle() { return throttle_; }

 private:
  struct Incoming {
    SessionId session;
    session::Batch batch;
    Result<DecodedBatch> decoded;
    Bytes compressed;  // the payload as it arrived, if it had to be decompressed
  };
  struct Next {
    QueueEntry entry;
    std::size_t bytes = 0;    // total size of the batches
    std::size_t targets = 0;  // total number of target queues of the publishes
    BootTime due = never;     // when the batches must be proposed
    EntryMix mix;
    bool is_closed = false;  // a waiting batch may not share this entry
  };

  void refuse_part_commands(Incoming& incoming) const;
  void take(Incoming incoming, BootTime now);
  bool make_room(const Incoming& incoming);
  bool is_complete() const;
  BootTime earliest_proposal() const;
  BootTime next_due_at() const;
  void build(BootTime now);
  bool propose_next(BootTime now);

  const LedGroup& group_;
  Reconciler& reconciler_;
  const queue::StampClock clock_;
  EntriesInFlight in_flight_;
  Resolver resolver_;
  std::deque<Incoming> incoming_;
  PublishThrottle throttle_;
  Next next_;
  std::vector<queue::TouchFact> untouches_;        // not urgent: added to the next entry built
  std::shared_ptr<const std::string> unproposed_;  // built, but not proposed: the log was full
  BootTime built_at_;
};

}  // namespace warren::queue_group
