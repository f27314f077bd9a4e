// LeaderTerm: the term in which this node leads a group, the leader's clock, and the ids that it
// issues in that term. Owned by a DispatchContext; pure: the time is set by its caller.
#pragma once

#include <cstdint>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/delivery.h"
#include "broker/queue/stamp_clock.h"

namespace warren::queue {

class LeaderTerm {
 public:
  // `stamp` is the replicated time at `now`.
  void begin(Term term, BootTime now, Stamp stamp) {
    number_ = term;
    counter_ = 0;
    now_ = now;
    clock_ = {now, stamp};
  }
  void end() {
    number_ = Term();
    counter_ = 0;
  }
  // Term() while this node does not lead.
  Term number() const { return number_; }

  void set_now(BootTime now) { now_ = now; }
  BootTime now() const { return now_; }
  // The replicated time at now().
  Stamp stamp() const { return clock_.stamp(now_); }
  Stamp stamp_at(BootTime time) const { return clock_.stamp(time); }
  BootTime time_of(Stamp stamp) const { return clock_.time(stamp); }

  CheckoutId next_checkout() { return {number_, ++counter_}; }
  Seniority next_seniority() { return {number_, ++counter_}; }
  // No checkout issued so far is above this.
  CheckoutId last_checkout() const { return {number_, counter_}; }

 private:
  Term number_;
  std::uint64_t counter_ = 0;
  BootTime now_{0};
  StampClock clock_;
};

}  // namespace warren::queue
