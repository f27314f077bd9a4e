#include "broker/service/turn.h"

#include <utility>

namespace warren::service {

Turn::Turn(Broker& broker, std::function<void()> ended, std::function<void()> renewed)
    : broker_(broker),
      settings_(broker.settings()),
      ended_(std::move(ended)),
      renewed_(std::move(renewed)) {}

bool Turn::may_route() {
  if (lease_ == Lease::held) return true;
  if (!broker_.definitions().may_route()) return false;
  if (lease_ == Lease::ask_once) lease_ = Lease::held;
  return true;
}

void Turn::open() {
  open_ = true;
  broker_.reactor().at_turn_end(life_.guard([this] { end(); }));
}

// A turn that is used up is renewed by a post, behind the work of others.
void Turn::end() {
  open_ = false;
  if (may_publish() && may_deliver()) {
    targets_ = octets_ = deliveries_ = 0;
  } else if (!std::exchange(yields_, true)) {
    broker_.reactor().post(life_.guard([this] {
      yields_ = false;
      targets_ = octets_ = deliveries_ = 0;
      renewed_();
    }));
  }
  ended_();
}

}  // namespace warren::service
