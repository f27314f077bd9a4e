#include "broker/service/work_budget.h"

#include <utility>

namespace warren::service {

WorkBudget::WorkBudget(ReactorContext& context, std::function<void()> ended,
                       std::function<void()> renewed)
    : context_(context),
      settings_(context.settings()),
      ended_(std::move(ended)),
      renewed_(std::move(renewed)) {}

bool WorkBudget::may_route() {
  if (lease_ == Lease::held) return true;
  if (!context_.definitions().may_route()) return false;
  if (lease_ == Lease::ask_once) lease_ = Lease::held;
  return true;
}

void WorkBudget::open() {
  open_ = true;
  context_.reactor().at_turn_end(guard_.guard([this] { end(); }));
}

// An exhausted budget is renewed by a posted task, which runs after other clients' work.
void WorkBudget::end() {
  open_ = false;
  if (may_publish() && may_deliver()) {
    targets_ = bytes_ = deliveries_ = 0;
  } else if (!std::exchange(yields_, true)) {
    context_.reactor().post(guard_.guard([this] {
      yields_ = false;
      targets_ = bytes_ = deliveries_ = 0;
      renewed_();
    }));
  }
  ended_();
}

}  // namespace warren::service
