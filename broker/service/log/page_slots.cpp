#include "broker/service/log/page_slots.h"

namespace warren::service {

void PageSlots::admit() {
  while (!waiting_.empty() && has_room()) {
    Claim& next = *waiting_.front();
    waiting_.pop_front();
    next.state_ = Claim::State::reserved;
    ++reserved_;
    next.on_admitted_();
  }
}

PageSlots::Claim::Claim(PageSlots& slots, QueueId stream, std::function<void()> on_admitted)
    : slots_(slots), on_admitted_(std::move(on_admitted)), row_(stream, Ordinal()) {}

bool PageSlots::Claim::may_read() {
  if (is_waiting()) return false;
  if (is_reserved() || !expects_oversized_) return true;
  release();
  if (!slots_.has_room()) {
    wait();
    return false;
  }
  state_ = State::reserved;
  ++slots_.reserved_;
  return true;
}

// A reader at the end of its stream expects nothing, because its next read may wait for long.
bool PageSlots::Claim::may_keep(const LogPage& page, std::size_t requested_bytes) {
  expects_oversized_ = !page.items.empty() && page.items.front().row.size > requested_bytes;
  if (!expects_oversized_) {
    release();
    return true;
  }
  const bool was_admitted = is_reserved() || state_ == State::overdue;
  leave();
  row_.second = page.items.front().row.offset;
  if (!was_admitted && !slots_.has_room() && !slots_.rows_.contains(row_)) {
    wait();
    return false;
  }
  state_ = State::keeping;
  ++slots_.rows_[row_];
  expects_oversized_ = page.next < page.stable();
  slots_.admit();
  return true;
}

void PageSlots::Claim::release() {
  leave();
  slots_.admit();
}

void PageSlots::Claim::give_way() {
  if (!is_reserved()) return;
  release();
  state_ = State::overdue;
}

void PageSlots::Claim::leave() {
  if (is_waiting()) std::erase(slots_.waiting_, this);
  if (is_reserved()) --slots_.reserved_;
  if (has_page() && --slots_.rows_[row_] == 0) slots_.rows_.erase(row_);
  state_ = State::idle;
}

void PageSlots::Claim::wait() {
  state_ = State::waiting;
  slots_.waiting_.push_back(this);
}

}  // namespace warren::service
