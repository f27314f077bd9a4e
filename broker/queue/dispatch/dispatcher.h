// Dispatcher: picks the consumer for each message on the leader of one group, and is the host's
// interface to the parts that handle admission, settles, limits and recovery. It replicates and
// proposes nothing: it reports what must be committed (Poll::needs), and the host commits it. Owned
// by the host, on its reactor; pure: time is an argument. docs/internals/design.md §3, §4.
//
// The host applies entries to the Machine, then calls on_applied(), then poll(). It resolves
// commands in the order in which it proposes them, and commits marks, touches and untouches in the
// order in which they were requested. All state is discarded at the end of a term.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/admin/message_admin.h"
#include "broker/queue/ages/message_ages.h"
#include "broker/queue/delivery.h"
#include "broker/queue/dispatch/checkout_tracker.h"
#include "broker/queue/dispatch/consumer_admission.h"
#include "broker/queue/dispatch/consumer_takeover.h"
#include "broker/queue/dispatch/demand_watches.h"
#include "broker/queue/dispatch/dispatch_context.h"
#include "broker/queue/dispatch/dispatcher_config.h"
#include "broker/queue/dispatch/filtered_consumers.h"
#include "broker/queue/dispatch/selection.h"
#include "broker/queue/effects.h"
#include "broker/queue/handout.h"
#include "broker/queue/limits/auto_delete.h"
#include "broker/queue/limits/queue_limits.h"
#include "broker/queue/limits/retry_delays.h"
#include "broker/queue/recovery/dispatch_marks.h"
#include "broker/queue/recovery/failover_hold.h"
#include "broker/queue/recovery/session_recovery.h"
#include "broker/queue/recovery/touch_bits.h"
#include "broker/queue/state/machine.h"
#include "broker/queue/stream/stream_readers.h"

namespace warren::queue {

enum class DeletionState : std::uint8_t {
  none,
  awaits_consumers,  // an auto-delete queue is deleted unless its consumers come back
  begun              // the queue is sealed, or has been reported as unused
};

class ReadyReader;

class Dispatcher {
 public:
  // `machine` must outlive the dispatcher. `make` is called for each consumer with a filter.
  Dispatcher(const Machine& machine, DispatcherConfig config, MakeSelector make = {});
  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  // This node leads, and its no-op is applied. `stamp` is the replicated time at `now`.
  void begin_term(Term term, BootTime now, Stamp stamp);
  void end_term();

  // Call it after applying entries to the machine, before anything else.
  void on_applied(const Effects& effects, BootTime now);

  // --- Consumers and gets. poll() returns the answers.
  // REQUIRES: the session is attached, and the host has found the queue in the catalog.
  void add_consumer(SessionId session, const Consumer& consumer);
  // Its messages stay checked out. Returns its queue, or QueueId() if it was not admitted.
  QueueId cancel_consumer(SessionId session, ConsumerNumber number, BootTime now);
  void get(SessionId session, const GetRequest& request, BootTime now);

  // The consumer's socket has accepted that many deliveries, so more may follow.
  void on_taken(SessionId session, ConsumerNumber number, std::uint64_t messages);
  void set_prefetch(SessionId session, ConsumerNumber number, std::uint32_t prefetch);
  // A handout from a queue cannot be sent, because its message no longer exists.
  void on_not_sent(SessionId session, ConsumerNumber number);
  // See Consumer::delivery_limit.
  void set_delivery_limit(SessionId session, ConsumerNumber number, std::uint64_t limit);
  struct LinkCheck {
    const Consumer* consumer = nullptr;  // null if there is no such consumer
    std::optional<LinkStatus> status;    // see link_status_of()
  };
  LinkCheck check_link(SessionId session, ConsumerNumber number, bool drain);
  // Requeues deliveries that never reached a client.
  void take_back(SessionId session, const Unseen& unseen, BootTime now);

  DispatchMarks& marks() { return marks_; }
  const DispatchMarks& marks() const { return marks_; }
  StreamReaders& readers() { return readers_; }
  FilteredConsumers& filtered_consumers() { return filtered_; }
  MessageAdmin& admin() { return admin_; }
  DemandWatches& demand() { return demand_; }
  QueueExpiry& expiry() { return limits_.expiry(); }

  // --- Decisions about commands before they are proposed, in log order.
  // Returns true if the settle is accepted.
  bool resolve_settle(SessionId session, QueueId queue, const Held& held, SettleKind kind);
  // Returns what the purge must spare. The queue delivers nothing until the purge is applied.
  std::vector<MessageId> resolve_purge(SessionId session, QueueId queue);
  SealVerdict resolve_seal(SessionId session, QueueId queue, bool if_unused);
  // See fits_max_length().
  bool has_room(QueueId queue, const Settings& settings, Load coming, std::uint64_t size) const;
  // The facts to put in the entry that enqueues `count` messages of that level.
  EnqueuePlan plan_enqueue(QueueId queue, LevelNumber level, std::uint64_t count);

  // --- Sessions: see SessionRecovery.
  ClaimReply session_attached(SessionId session, std::span<const Claim> claims, BootTime now);
  ClaimReply queue_attached(SessionId session, QueueId queue, std::span<const Claim> claims,
                            BootTime now);
  void session_detached(SessionId session, BootTime now);
  void session_ended(SessionId session);
  // Shortens the grace periods of sessions whose nodes no voter hears.
  void on_absences(const Absences& absences);
  bool waits_for_sessions() const { return hold_.waits() || recovery_.waits(); }

  // --- Work.
  // Replaces `out`, with at most `limit` handouts including gets. consumers_gone and expired may be
  // out of date: check counts() before acting on them. REQUIRES: limit > 0.
  void poll(std::size_t limit, BootTime now, Poll& out);
  // True if poll() may find something to do.
  bool has_work() const;
  // Sets the time, and handles the deadlines that have passed. Call it at next_deadline().
  void tick(BootTime now);
  std::optional<BootTime> next_deadline() const;
  // A client has declared the queue again, which may restart x-expires.
  DeletionState on_declared(QueueId queue, BootTime now);

  // --- Listings.
  const DispatchContext& context() const { return context_; }
  QueueCounts counts(QueueId queue) const;
  MessageAges ages(QueueId queue, BootTime now) const;
  // In order of registration. `active` is false for those behind a single active consumer.
  using VisitConsumer = std::function<void(SessionId, const Consumer&, bool active)>;
  void for_each_consumer(QueueId queue, const VisitConsumer& visit) const;
  std::optional<CheckoutId> checkout_of(QueueId queue, MessageId message) const;
  // For tests: the first invariant that does not hold, or "". Visits every message.
  std::string broken_invariant() const;

 private:
  void restart_expiry();
  void on_arrived(const QueueRecord& record);
  void on_move(const MoveNotice& notice);
  void on_grown(QueueId id);
  void on_removed(DispatchQueue& queue);
  void unfreeze(DispatchQueue& queue);
  std::size_t serve(DispatchQueue& queue, std::size_t limit, Poll& out);
  std::size_t serve_gets(DispatchQueue& queue, ReadyReader& ready, std::size_t limit, Poll& out);
  std::size_t serve_consumers(DispatchQueue&, ReadyReader&, std::size_t limit, Poll& out);

  // A part refers only to parts declared before it.
  DispatchContext context_;
  DispatchMarks marks_{context_};
  TouchBits touches_{context_};
  AutoDelete auto_delete_{context_};
  QueueLimits limits_{context_};
  RetryDelays retries_{context_, limits_};
  CheckoutTracker checkouts_{context_, limits_, retries_};
  MessageAdmin admin_{context_, checkouts_};
  StreamReaders readers_{context_, touches_};
  FilteredConsumers filtered_;
  ConsumerAdmission admission_{context_,
                               {marks_, touches_, limits_, auto_delete_, readers_, filtered_}};
  ConsumerTakeover takeover_{context_, touches_, checkouts_, admission_};
  FailoverHold hold_{context_, touches_, admission_};
  SessionRecovery recovery_{context_, {marks_, touches_, checkouts_, admission_, hold_}};
  DemandWatches demand_{context_};
  std::optional<BootTime> grace_ends_;  // of the sessions that attached to an earlier leader
};

}  // namespace warren::queue
