#include "broker/protocols/stomp/receipts.h"

#include <utility>

namespace warren::stomp {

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
  push(current_, std::nullopt);
  return first_tag_ + pending_.size() - 1;
}

// Writes at once, so that the receipt of a SUBSCRIBE precedes its messages.
void Receipts::add(std::string_view id) {
  push(id, service::PublishResult::accepted);
  write_due();
}

void Receipts::push(std::string_view id, std::optional<service::PublishResult> result) {
  pending_.push_back({static_cast<std::uint32_t>(id.size()), result});
  ids_ += id;
  memory_.set(memory_.bytes() + sizeof(Pending) + id.size());
}

void Receipts::on_published(service::PublishTag tag, service::PublishResult result) {
  CHECK(tag - first_tag_ < pending_.size(), "publish {} has no receipt", tag);
  pending_[tag - first_tag_].result = result;
  write_due();
}

std::string_view Receipts::first_id() const {
  return std::string_view(ids_).substr(first_id_at_, pending_.front().id_bytes);
}

void Receipts::write_due() {
  for (; !pending_.empty(); pending_.pop_front(), ++first_tag_) {
    const auto [id_bytes, result] = pending_.front();
    if (!result || !service::is_confirmed(*result)) break;
    context_.output.send_receipt(first_id());
    first_id_at_ += id_bytes;
    memory_.set(memory_.bytes() - sizeof(Pending) - id_bytes);
  }
  if (first_id_at_ > ids_.size() / 2) ids_.erase(0, std::exchange(first_id_at_, 0));
}

// The error is fatal, because a later receipt would also acknowledge this frame.
void Receipts::report_refusal() {
  if (pending_.empty() || !pending_.front().result) return;
  Failure failure =
      pending_.front().result == service::PublishResult::refused
          ? fatal("Message refused", "At least one queue did not accept the message.\n").error()
          : fatal("Message not confirmed",
                  "The cluster did not answer in time. The message may still be stored.\n")
                .error();
  failure.receipt_id = std::string(first_id());
  context_.report(failure);
}

void Receipts::rest() {
  pending_.shrink_to_fit();
  ids_.shrink_to_fit();
}

}  // namespace warren::stomp
