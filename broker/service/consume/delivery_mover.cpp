#include "broker/service/consume/delivery_mover.h"

#include <utility>

namespace warren::service {

namespace {

// In a stored message, the headers that steer a publish are data. Those of a will were not checked.
Message stored_message(const queue::Content& content) {
  Message message = message_of(content, false);
  message.properties.has_publisher = false;
  message.properties.has_preparation = false;
  return message;
}

}  // namespace

DeliveryMover::DeliveryMover(Client& client, Channel& channel, const catalog::QueueInfo& target,
                             OnCommit on_commit)
    : client_(client), channel_(channel), on_commit_(std::move(on_commit)) {
  target_.add(target.group, target.id);
  target_.found = true;
}

DeliveryMover::~DeliveryMover() {
  if (batch_) batch_->roll_back();
}

// One commit at a time keeps the messages in order.
bool DeliveryMover::has_room() const {
  constexpr std::size_t full_batch_bytes = 256u << 10;
  return !is_committing_ && !large_ && batch_bytes_ < full_batch_bytes &&
         (!batch_ || batch_->is_accepting());
}

void DeliveryMover::add(const OutgoingMessage& outgoing, std::string_view exchange) {
  if (!batch_) batch_ = std::make_shared<NamedTransaction>(client_);
  queue::Content content = outgoing.delivery.content;
  content.exchange = exchange;
  batch_bytes_ += content.size();
  ++batch_messages_;
  if (outgoing.delivery.parts.empty())
    batch_->keep(channel_.sender(), stored_message(content), target_, nullptr);
  else
    large_ = LargeMessage{queue::own_copy(content), {batch_->begin_upload(target_), target_}};
  channel_.settle_in(*batch_,
                     {.tag = outgoing.tag, .on_rollback = queue::SettleKind::requeue_nack});
}

// The last bytes are those that `end` already has.
void DeliveryMover::add_body(const Bytes& bytes, bool last) {
  LargeMessage& message = large_.value();
  batch_bytes_ += bytes.size();
  if (!last) return channel_.sender().send_piece(message.upload, bytes);
  batch_->keep(channel_.sender(), stored_message(message.end), target_, &message.upload);
  large_.reset();
}

std::size_t DeliveryMover::flush() {
  if (!batch_ || large_) return 0;
  is_committing_ = true;
  batch_bytes_ = 0;
  std::exchange(batch_, nullptr)->commit(guard_.guard([this](const CommitResult& result) {
    is_committing_ = false;
    client_.work_budget().touch();
    on_commit_(result);
  }));
  return std::exchange(batch_messages_, 0);
}

}  // namespace warren::service
