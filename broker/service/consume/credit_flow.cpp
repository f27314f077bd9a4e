#include "broker/service/consume/credit_flow.h"

#include <iterator>
#include <utility>

#include "broker/base/check.h"

namespace warren::service {

CreditFlow::CreditFlow(Context context)
    : context_(std::move(context)), parked_memory_(context_.memory, Pool::output) {}

void CreditFlow::set(const CreditRequest& request) {
  credit_ = request.credit;
  if (request.drain || drain_) status_.reset();
  if (request.drain) ++drains_;
  drain_ = request.drain;
  echo_ |= request.echo;
  if (queued_ > credit_) {
    queued_ = credit_;
    put_back(context_.sink.recall(context_.consumer, credit_));
  }
  wake();
}

bool CreditFlow::admit(queue::Delivery& delivery) {
  if (room() > 0 && parked_.empty()) {
    ++queued_;
    return true;
  }
  parked_.push_back(retain(std::move(delivery)));
  return false;
}

void CreditFlow::put_back(std::vector<queue::Delivery> deliveries) {
  for (; !deliveries.empty(); deliveries.pop_back())
    parked_.push_front(retain(std::move(deliveries.back())));
}

// A parked message may wait long, so it must not pin a buffer shared with other messages.
queue::Delivery CreditFlow::retain(queue::Delivery delivery) {
  delivery.content = queue::own_copy(delivery.content);
  parked_memory_.add(std::ssize(delivery.content));
  return delivery;
}

std::optional<Ordinal> CreditFlow::drop_parked() {
  if (parked_.empty()) return std::nullopt;
  const std::optional<Ordinal> first = parked_.front().offset;
  parked_.clear();
  parked_memory_.set(0);
  status_.reset();
  return first;
}

void CreditFlow::on_sent() {
  CHECK(queued_ > 0, "consumer {} is sent a message without credit", context_.consumer);
  --credit_;
  if (--queued_ == 0) wake();
}

void CreditFlow::on_dropped() {
  CHECK(queued_ > 0, "consumer {} has no waiting message", context_.consumer);
  --queued_;
  wake();
}

// A status that was requested before the current drain may have missed newer messages.
void CreditFlow::on_status(std::uint64_t drain, const queue::LinkStatus& status) {
  if (drain == drains_ && (drain_ || echo_)) status_ = status;
  wake();
}

// Waiting for the end of the turn combines a client's requests, and lets its settles go first.
void CreditFlow::wake() {
  if (std::exchange(scheduled_, true)) return;
  context_.scheduler.at_turn_end(guard_.guard([this] { update(); }));
}

void CreditFlow::update() {
  scheduled_ = false;
  unpark();
  supply();
  if (!drain_ && !echo_) return;
  if (status_ && !status_->at_end && seeks_end()) status_.reset();
  if (!status_) return ask_status();
  // A client takes a report without credit to mean that no more bytes of a message follow.
  const bool stops = drain_ || credit_ == 0;
  if (stops && (queued_ > 0 || context_.sink.sends_body())) return;
  report();
}

void CreditFlow::unpark() {
  std::vector<queue::Delivery> deliveries;
  for (; room() > 0 && !parked_.empty(); parked_.pop_front()) {
    ++queued_;
    parked_memory_.add(-std::ssize(parked_.front().content));
    deliveries.push_back(std::move(parked_.front()));
  }
  context_.sink.send(std::move(deliveries));
}

void CreditFlow::report() {
  const CreditReport result{drain_, drain_ ? credit_ : 0,
                            status_->available + queued_ + parked_.size()};
  credit_ -= result.unused;
  drain_ = echo_ = false;
  status_.reset();
  supply();
  const auto on_report = context_.on_report;  // the call may destroy this flow
  on_report(result);
}

}  // namespace warren::service
