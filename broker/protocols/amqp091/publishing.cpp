#include "broker/protocols/amqp091/publishing.h"

#include <cstdint>
#include <vector>

namespace warren::amqp091 {

namespace {

std::unexpected<Error> no_immediate() {
  return fail(ReplyCode::not_implemented, "immediate=true");
}

}  // namespace

Result<void> Publishing::on(const amqp::BasicPublish& method) {
  conversation_.publisher().announce();
  content_.begin(method);
  return {};
}

Result<void> Publishing::on_content(const amqp::Frame& frame) {
  if (content_.is_whole_body(frame)) return on_message(content_.take_with(frame));
  const Result<bool> whole = content_.add(frame);
  if (!whole) return std::unexpected(whole.error());
  if (*whole) return on_message(content_.take());
  return content_.in_pieces() ? on_pieces() : Result<void>();
}

Result<void> Publishing::on_message(const service::Message& message) {
  service::Publisher& publisher = conversation_.publisher();
  if (publisher.is_uploading()) return publisher.end(message);
  if (message.immediate) return no_immediate();
  return publisher.publish(message, next_tag());
}

Result<void> Publishing::on_pieces() {
  service::Publisher& publisher = conversation_.publisher();
  if (!publisher.is_uploading()) {
    const service::Message head = content_.head();
    if (head.immediate) return no_immediate();
    if (auto begun = publisher.begin(head, next_tag()); !begun) return begun;
  }
  if (content_.has_piece()) publisher.add(content_.take_piece());
  return {};
}

void Publishing::on_published(service::PublishTag tag, bool accepted) {
  confirms_.resolve(tag, accepted);
}

void Publishing::on_returned(const queue::Content& content, std::span<const Bytes> pieces) {
  answers_.write(amqp::BasicReturn{static_cast<std::uint16_t>(ReplyCode::no_route),
                                   name_of(ReplyCode::no_route), content.exchange,
                                   content.routing_key});
  answers_.output.content(answers_.channel, content.properties, pieces, content);
}

void Publishing::write_confirms() {
  if (!confirms_.has_answers() || !answers_.output.is_open()) return;
  std::vector<Confirms::Answer> due;
  confirms_.take_answers(due);
  for (const Confirms::Answer& answer : due) {
    if (answer.ack)
      answers_.write(amqp::BasicAck{answer.tag, answer.multiple});
    else
      answers_.write(amqp::BasicNack{answer.tag, answer.multiple, true});
  }
}

void Publishing::close() {
  content_.reset();
  write_confirms();
}

Result<void> Publishing::on(const amqp::ConfirmSelect& method) {
  if (conversation_.is_transactional())
    return fail(ReplyCode::precondition_failed, "cannot switch from tx to confirm mode");
  confirms_.select();
  answers_.write(amqp::ConfirmSelectOk{}, method.no_wait);
  return {};
}

Result<void> Publishing::on(const amqp::TxSelect&) {
  if (confirms_.selected())
    return fail(ReplyCode::precondition_failed, "cannot switch from confirm to tx mode");
  return conversation_.begin_transactions(answers_.later(amqp::TxSelectOk{}));
}

Result<void> Publishing::on(const amqp::TxCommit&) {
  return conversation_.commit(answers_.later(amqp::TxCommitOk{}));
}

Result<void> Publishing::on(const amqp::TxRollback&) {
  Result<void> rolled_back = conversation_.roll_back();
  if (rolled_back) answers_.write(amqp::TxRollbackOk{});
  return rolled_back;
}

}  // namespace warren::amqp091
