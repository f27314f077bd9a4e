#include "broker/queue/dispatch/ready_reader.h"

#include <algorithm>

#include "broker/base/check.h"

namespace warren::queue {

namespace {

constexpr std::size_t largest_step = 128;

}  // namespace

void ReadyReader::read_for(Taker taker) {
  taker_ = taker;
  held_back_.reset();
  if (is_keyed_ && taker == Taker::consumer) resume();
}

bool ReadyReader::resume() {
  using enum KeyOwners::Resume;
  return resume_parked(queue_, record_,
                       taker_ == Taker::consumer ? also_with_credit : without_owner);
}

std::optional<Ready> ReadyReader::peek_oldest() {
  held_back_.reset();
  const auto next = peek_next();
  const auto held = oldest_held_back(queue_, record_);
  if (!held || (next && next->message.ordinal < held->ordinal)) return next;
  held_back_ = held->ordinal;
  return Ready{*held};
}

std::optional<Ready> ReadyReader::peek_deliverable() {
  for (; skips_left_ > 0; --skips_left_) {
    const auto next = peek_next();
    const auto must_wait = [&] {
      return !next || (!at_returned_ && queue_.order->owners.is_full());
    };
    if (must_wait() && resume()) continue;
    if (must_wait()) break;
    if (may_deliver(*next)) return next;
    take();
    Ordinal& from = queue_.order.edit().held_back_from;
    from = std::min(from, next->message.ordinal);
  }
  return std::nullopt;
}

// Sets owner_. Parks the message if it may go only to an owner that cannot take it now.
bool ReadyReader::may_deliver(const Ready& next) {
  owner_ = nullptr;
  const Ordinal ordinal = next.message.ordinal;
  const OrderKey key = record_.messages.top().messages.key_of(ordinal);
  if (!key) return true;
  KeyOrder& order = queue_.order.edit();
  if (!order.lines.is_first(key, ordinal)) return false;
  ConsumerState* in_turn = taker_ == Taker::consumer ? queue_.consumers.front() : nullptr;
  owner_ = order.owners.find(key, queue_.consumers);
  if (owner_ == nullptr && in_turn != nullptr && in_turn->consumer.no_ack)
    owner_ = &order.owners.assign(key, queue_.consumers, *in_turn);
  if (owner_ == nullptr || (in_turn != nullptr && owner_->queued)) return true;
  order.owners.park(*owner_, {ordinal, next.returned});
  return false;
}

std::optional<Ready> ReadyReader::peek_next() {
  at_returned_ = false;
  const auto first = queue_.returned->lower_bound(first_of(begin_));
  if (first == queue_.returned->end() || level_of(first->first).value >= end_)
    return peek_fresh(end_);
  const auto [returned, seen] = *first;
  if (auto fresh = peek_fresh(level_of(returned).value)) return fresh;
  auto message = record_.messages.find(returned);
  CHECK(message, "queue {}: ordinal {} came back and is not there", queue_.id, returned);
  at_returned_ = true;
  return Ready{*message, seen};
}

// Of the first so many levels.
std::optional<Ready> ReadyReader::peek_fresh(unsigned levels) {
  while (!exhausted_ && level_.value < levels) {
    LevelCursor& level = queue_.level(level_, &record_);
    while (at_ < window_.size() || fill(level)) {
      const Message& message = window_[at_];
      const Checkout* checkout =
          queue_.checkouts.ahead() == 0 ? nullptr : queue_.checkouts.find(message.id);
      if (checkout == nullptr && !queue_.retries->contains(message.ordinal) &&
          !queue_.hold.is_reserved(message.ordinal))
        return Ready{message, queue_.seen_ahead->contains(message.ordinal)};
      if (checkout != nullptr) queue_.checkouts.pass(message.id);
      if (is_keyed_) join_key_line(queue_, record_, message.ordinal);
      level.cursor = message.ordinal.next();
      ++at_;
    }
    auto next = record_.messages.level_from(level_.value + 1u);
    exhausted_ = !next;
    if (next) level_ = *next;
    step_ = 4;
  }
  return std::nullopt;
}

bool ReadyReader::fill(LevelCursor& level) {
  window_.clear();
  at_ = 0;
  record_.messages.read(level.cursor, step_, window_);
  step_ = std::min(step_ * 4, largest_step);
  if (window_.empty()) level.cursor = std::max(level.cursor, record_.messages.next(level_));
  return !window_.empty();
}

void ReadyReader::take() {
  if (held_back_) {
    queue_.order.edit().held_back_from = held_back_->next();
    return;
  }
  if (at_returned_) {
    queue_.returned.edit().erase(queue_.returned->lower_bound(first_of(begin_)));
    return;
  }
  CHECK(at_ < window_.size(), "queue {}: nothing is ready", queue_.id);
  const Ordinal taken = window_[at_].ordinal;
  queue_.level(level_, &record_).cursor = taken.next();
  erase_key(queue_.seen_ahead, taken);
  if (is_keyed_) join_key_line(queue_, record_, taken);
  ++at_;
}

}  // namespace warren::queue
