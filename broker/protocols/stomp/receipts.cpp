#include "broker/protocols/stomp/receipts.h"

#include <fmt/format.h>

#include <utility>

#include "broker/service/storage_limit/storage_gate.h"

namespace warren::stomp {

namespace {

// It is not fatal, because the connection's subscriptions may be needed to free the space.
Failure over_limit_failure() {
  return reject("Storage limit reached",
                fmt::format("Message refused: {}.\n", service::storage_limit_reason))
      .error();
}

}  // namespace

void Receipts::begin_frame(const Head& head) {
  const std::optional<std::string_view> id = head.find("receipt");
  has_current_ = id.has_value();
  if (id) current_ = *id;
}

void Receipts::complete_frame() {
  if (std::exchange(has_current_, false)) add(current_);
}

void Receipts::fail_frame(Failure failure) {
  if (std::exchange(has_current_, false)) failure.receipt_id = current_;
  context_.report(failure);
}

service::PublishTag Receipts::await_confirm() {
  if (!has_current_) return 0;
  const service::PublishTag tag = pending_.push(current_);
  memory_.set(pending_.bytes());
  return tag;
}

void Receipts::add(std::string_view id) {
  on_published(pending_.push(id), service::PublishResult::accepted);
}

// Writes at once, so that the receipt of a SUBSCRIBE precedes its messages.
void Receipts::on_published(service::PublishTag tag, service::PublishResult result) {
  pending_.resolve(tag, result);
  while (const std::optional<service::PublishResult> first = pending_.first_result()) {
    if (service::is_confirmed(*first)) {
      context_.output.send_receipt(pending_.first_id());
    } else if (*first == service::PublishResult::over_limit) {
      Failure failure = over_limit_failure();
      failure.receipt_id = std::string(pending_.first_id());
      context_.report(failure);
    } else {
      break;
    }
    pending_.pop();
  }
  memory_.set(pending_.bytes());
}

bool Receipts::report_over_limit() {
  context_.report(over_limit_failure());
  return true;
}

// The error is fatal, because a later receipt would also acknowledge this frame.
void Receipts::report_refusal() {
  if (!pending_.first_result()) return;
  Failure failure =
      pending_.first_result() == service::PublishResult::refused
          ? fatal("Message refused", "At least one queue did not accept the message.\n").error()
          : fatal("Message not confirmed",
                  "The cluster did not answer in time. The message may still be stored.\n")
                .error();
  failure.receipt_id = std::string(pending_.first_id());
  context_.report(failure);
}

}  // namespace warren::stomp
