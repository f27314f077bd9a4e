// Turn: decides how much one client may do before the others of its reactor have their turn, and
// calls the client once at the end of each turn in which it did something. Owned by the client; its
// reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include "broker/service/broker.h"
#include "broker/service/lifeline.h"

namespace warren::service {

class Turn {
 public:
  // `renewed`: the turn after one that the client has used up.
  Turn(Broker& broker, std::function<void()> ended, std::function<void()> renewed);

  // There is something to submit or to write.
  void touch() {
    if (!open_) open();
  }

  bool may_publish() const {
    return targets_ < settings_.turn_targets && octets_ < settings_.turn_octets;
  }
  bool may_deliver() const { return deliveries_ < settings_.turn_deliveries; }
  void count_targets(std::size_t queues) { targets_ += queues, touch(); }
  void count_octets(std::size_t octets) { octets_ += octets, touch(); }
  void count_delivery() { ++deliveries_, touch(); }

  // Has the node its routing lease?
  bool may_route();
  // Between the two the protocol works on input that it had received before. One look at the lease,
  // which reads the clock, is good for all of that.
  void begin_input() { lease_ = Lease::ask_once; }
  void end_input() { lease_ = Lease::ask_always; }

 private:
  enum class Lease : std::uint8_t { ask_always, ask_once, held };

  void open();
  void end();

  Broker& broker_;
  const Settings& settings_;
  const std::function<void()> ended_, renewed_;
  std::size_t targets_ = 0, octets_ = 0, deliveries_ = 0;
  bool open_ = false, yields_ = false;
  Lease lease_ = Lease::ask_always;
  Lifeline life_;
};

}  // namespace warren::service
