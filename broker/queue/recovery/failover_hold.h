// FailoverHold: what a new leader holds back while it waits for the sessions that may hold messages
// from an earlier leader. Owned by a Dispatcher; pure. docs/internals/design.md §4.
//
// A queue is on hold until those sessions have attached or lapsed. It delivers sooner if that
// cannot change the order. The messages that the log knows to be delivered are then reserved for
// the missing sessions, and stay so for the queue's x-consumer-disconnected-timeout.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/base/lazy.h"
#include "broker/queue/recovery/absence.h"
#include "broker/queue/recovery/grace_periods.h"

namespace warren::queue {

class ConsumerAdmission;
class TouchBits;
struct DispatchContext;
struct DispatchQueue;
struct QueueRecord;

class FailoverHold {
 public:
  class PerQueue {
   public:
    bool is_on() const { return awaits_claims_ || !state_->awaited.empty(); }
    bool awaits_other_than(SessionId session) const {
      return state_->awaited.size() > state_->awaited.count(session);
    }
    bool may_deliver() const { return !is_on() || (state_->delivers && !awaits_claims_); }
    bool may_admit() const { return !is_on() || (state_->admits && !awaits_claims_); }
    // True if TTLs and length limits may remove the messages that are not reserved.
    bool may_drop() const { return !is_on() || (state_->drops && !awaits_claims_); }
    // True if an exclusive consumer is missing, and its timeout has not passed.
    bool keeps_exclusive_use() const {
      return state_->is_exclusive && !state_->within_timeout.empty();
    }
    void on_consumer() {
      if (state_->is_exclusive) state_.edit().is_exclusive = false;
    }
    // True if a missing session may still bring consumers and claim messages.
    bool expects_session() const { return is_on() || !state_->within_timeout.empty(); }

    // Reserved messages are neither ready nor checked out.
    bool is_reserved(Ordinal ordinal) const { return state_->reserved.contains(ordinal); }
    const std::map<Ordinal, std::uint32_t>& reserved() const { return state_->reserved; }
    std::uint64_t reserved_bytes() const { return state_->reserved_bytes; }
    // Returns true if the message was reserved.
    bool unreserve(Ordinal ordinal);

   private:
    friend class FailoverHold;
    struct State {
      std::set<SessionId> awaited;
      std::set<SessionId> within_timeout;         // x-consumer-disconnected-timeout is running
      std::map<Ordinal, std::uint32_t> reserved;  // with the size of each body
      std::uint64_t reserved_bytes = 0;
      bool delivers = false;
      bool admits = false;
      bool drops = false;
      bool is_exclusive = false;
    };
    Lazy<State> state_;
    bool awaits_claims_ = false;  // see MoveTable::unclaimed()
  };

  FailoverHold(DispatchContext& context, TouchBits& touches, ConsumerAdmission& admission);

  // Puts the queues with touch bits on hold.
  void begin_term();
  // Keeps a queue that has come from another group on hold until all sessions have claimed it, or
  // have lapsed. Call it whenever that may have changed.
  void follow_claims(QueueId id);
  void on_absences(const Absences& absences);
  bool waits() const { return !queues_.empty(); }

  // The session has attached and made its claims.
  void on_attached(SessionId session);
  // The sessions of that node up to this incarnation have ended.
  void on_ended(SessionId ended);
  void on_lapse_applied(DispatchQueue& queue, SessionId session);
  // Makes the reserved messages ready once the queue is not on hold.
  void end_timeouts(DispatchQueue& queue);
  void on_removed(QueueId queue) {
    queues_.erase(queue);
    claims_due_.erase(queue);
  }

  std::optional<BootTime> next_deadline() const;
  void tick();
  void clear();

 private:
  void await(SessionId session, const QueueRecord& record);
  bool may_overtake(const DispatchQueue& queue, const QueueRecord& record) const;
  void reserve_delivered(DispatchQueue& queue, const QueueRecord& record);
  static void reserve_below(DispatchQueue& queue, const QueueRecord& record, Ordinal end);
  void update(DispatchQueue& queue);
  void update_all();
  void lapse_unclaimed(BootTime now);

  DispatchContext& context_;
  TouchBits& touches_;
  ConsumerAdmission& admission_;
  std::set<QueueId> queues_;      // those that expect a session
  std::set<SessionId> sessions_;  // that were awaited at the start of the term
  GracePeriods holds_;
  GracePeriods timeouts_;
  std::map<QueueId, BootTime> claims_due_;
  BootTime earlier_leases_end_{0};  // no hold ends before this
  // Each is empty once it has passed.
  std::optional<BootTime> deliver_from_;
  std::optional<BootTime> admit_from_;
};

}  // namespace warren::queue
