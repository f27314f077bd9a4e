// EntryBuilder: decides what goes into a group's next log entry, and when that is proposed. A part
// of QueueLeader; pure.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "broker/queue/stamp_clock.h"
#include "broker/queue_group/entries_in_flight.h"
#include "broker/queue_group/entry_pace.h"
#include "broker/queue_group/resolver.h"

namespace warren::queue_group {

class EntryBuilder {
 public:
  EntryBuilder(const Led& group, queue::Dispatcher& dispatcher, Reconciler& reconciler,
               queue::StampClock clock);

  void add(SessionId session, session::Batch batch);
  void add(queue::Needs& needs);  // takes them out
  void add(std::vector<DeadLetterDone> letters);
  void on_applied(BootTime now);

  // Takes the waiting batches into the next entry, whenever that goes: a settle gives its consumer
  // credit now. True: more is due at once.
  bool resolve(BootTime now);
  bool propose(BootTime now);  // likewise
  BootTime next_deadline() const;

  // Somebody waits for an entry: it brings more than settles.
  bool awaited() const { return in_flight_.awaited(); }
  const queue::StampClock& clock() const { return clock_; }

 private:
  struct Incoming {
    SessionId session;
    session::Batch batch;
    Result<DecodedBatch> decoded;
  };
  struct Next {
    QueueEntry entry;
    std::size_t bytes = 0;    // of its batches
    std::size_t targets = 0;  // of its publishes
    bool urgent = false;      // a consumer waits for one of its facts
  };

  void take(Incoming incoming, BootTime now);
  bool is_complete() const;
  BootTime may_go_at() const;
  BootTime ripens_at() const;
  void build(BootTime now);

  const Led& group_;
  Reconciler& reconciler_;
  const queue::StampClock clock_;
  EntriesInFlight in_flight_;
  Resolver resolver_;
  EntryPace pace_;
  std::deque<Incoming> incoming_;
  Next next_;
  std::vector<queue::TouchFact> untouches_;        // no hurry: with the next entry that goes anyway
  std::shared_ptr<const std::string> unproposed_;  // built, but the log was full
  BootTime built_at_;
};

}  // namespace warren::queue_group
