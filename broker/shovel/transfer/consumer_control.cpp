#include "broker/shovel/transfer/consumer_control.h"

#include <algorithm>
#include <utility>

namespace warren::shovel {

// Each new consumer adds its prefetch to what the transfer holds. So after a pause in the demand,
// it starts only when no message is waiting. A replacement starts at once, because a queue with
// x-expires is deleted while it has no consumer.
ConsumerControl::Action ConsumerControl::next(Time now, const Situation& situation) {
  adjust_prefetch(now, situation);
  is_replacing_ &= situation.is_wanted;
  if (state_ == State::consuming && (!situation.is_wanted || wanted_ != prefetch_)) {
    is_replacing_ = situation.is_wanted;
    state_ = State::cancelling;
    return Action::cancel;
  }
  if (state_ == State::consuming) is_replacing_ = false;
  if (state_ != State::idle || !situation.is_wanted) return Action::none;
  if (!is_replacing_ && (situation.has_waiting || situation.spool != Spool::empty))
    return Action::none;
  prefetch_ = wanted_;
  state_ = State::starting;
  return Action::start;
}

void ConsumerControl::adjust_prefetch(Time now, const Situation& situation) {
  if (situation.spool != Spool::empty) calm_since_ = now;
  const std::size_t fitting = std::max<std::size_t>(situation.in_memory, 1);
  if (situation.spool == Spool::too_large && 2 * fitting <= wanted_) {
    wanted_ = static_cast<std::uint16_t>(fitting);
  } else if (!is_probing_ && wanted_ < most_ && now >= calm_since_ + calm_period) {
    wanted_ = static_cast<std::uint16_t>(std::min<int>(2 * wanted_, most_));
    calm_since_ = now;
  }
}

void ConsumerControl::on_progress() {
  if (std::exchange(is_probing_, false)) wanted_ = most_;
}

}  // namespace warren::shovel
