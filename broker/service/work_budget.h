// WorkBudget: limits how much one client may do before the other clients of its reactor run, and
// calls the client once at the end of each turn in which it was active. Owned by the client; lives
// on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include "broker/service/callback_guard.h"
#include "broker/service/reactor_context.h"

namespace warren::service {

class WorkBudget {
 public:
  // `renewed` is called in the turn after one whose budget the client exhausted.
  WorkBudget(ReactorContext& context, std::function<void()> ended, std::function<void()> renewed);

  // Schedules the end of the turn, because there is something to submit or write.
  void touch() {
    if (!open_) open();
  }

  bool may_publish() const {
    return targets_ < settings_.turn_targets && bytes_ < settings_.turn_bytes;
  }
  bool may_deliver() const { return deliveries_ < settings_.turn_deliveries; }
  void count_targets(std::size_t queues) { targets_ += queues, touch(); }
  void count_bytes(std::size_t bytes) { bytes_ += bytes, touch(); }
  void count_delivery() { ++deliveries_, touch(); }

  // Whether the node holds its routing lease.
  bool may_route();
  // Between these two calls the protocol processes input that it has already received. One lease
  // check, which reads the clock, covers all of that input.
  void begin_input() { lease_ = Lease::ask_once; }
  void end_input() { lease_ = Lease::ask_always; }
  // True from a delivery that arrives without the lease, until the lease is back and the client's
  // permissions have been checked.
  bool holds_deliveries() const { return held_since_.has_value(); }
  std::optional<BootTime> held_since() const { return held_since_; }
  void hold_deliveries(BootTime now) { held_since_ = now; }
  void release_deliveries() { held_since_.reset(); }

 private:
  enum class Lease : std::uint8_t { ask_always, ask_once, held };

  void open();
  void end();

  ReactorContext& context_;
  const Settings& settings_;
  const std::function<void()> ended_, renewed_;
  std::size_t targets_ = 0, bytes_ = 0, deliveries_ = 0;
  std::optional<BootTime> held_since_;
  bool open_ = false, yields_ = false;
  Lease lease_ = Lease::ask_always;
  CallbackGuard guard_;
};

}  // namespace warren::service
