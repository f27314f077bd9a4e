#include "broker/protocols/amqp091/publishing.h"

#include <cstdint>
#include <utility>
#include <vector>
#include "broker/amqp_codec/native_frames.h"
#include "broker/amqp_codec/retry_frames.h"
#include "broker/amqp_codec/wire.h"
#include "broker/service/publish/selective_retry.h"

namespace warren::amqp091 {

namespace {

// An assembler keeps the buffer of its largest header, and a connection has thousands of channels.
constexpr std::size_t kept_head_bytes = 4u << 10;

// REQUIRES: the assembler has accepted the header.
std::uint64_t declared_body_size(std::string_view header) {
  constexpr std::size_t class_and_weight = 4;
  return amqp::WireReader(header.substr(class_and_weight)).u64();
}

std::unexpected<Error> no_immediate() {
  return fail(ReplyCode::not_implemented, "immediate=true");
}

}  // namespace

Result<void> Publishing::on(const amqp::BasicPublish& method) {
  service_channel_.publisher().announce();
  content_->begin(method);
  incoming_.is_reply = method.exchange.empty() && peers::is_reply_queue(method.routing_key);
  return {};
}

Result<void> Publishing::on_content(const amqp::Frame& frame) {
  content_bytes_ += frame.payload.size();
  Result<void> done = assemble(frame);
  if (expects_content()) return done;
  stall_.reset();
  native_.clear();
  service_channel_.publisher().end_receiving();
  if (std::exchange(incoming_, {}).head_bytes > kept_head_bytes) reset_assembler();
  return done;
}

bool Publishing::is_stalled(BootTime now, std::size_t unread_bytes) {
  if (!service_channel_.publisher().is_receiving()) return false;
  stall_.look(now, content_bytes_ + unread_bytes);
  return stall_.is_stalled();
}

Result<void> Publishing::assemble(const amqp::Frame& frame) {
  if (content_->is_whole_body(frame)) return on_message(content_->take_with(frame));
  if (answers_.output.has_native_frames())
    if (const auto piece = amqp::native_piece_of(frame)) {
      if (native_.size() + piece->size() > amqp::native_bytes_limit)
        return fail(ReplyCode::frame_error, "the message's native slice is too large");
      native_ += *piece;
      return {};
    }
  if (retries_ && expects_content() && incoming_.head_bytes == 0)
    if (const auto piece = amqp::retry_piece_of(frame)) {
      if (retries_->incoming.size() + piece->size() > amqp::retry_token_limit)
        return fail(ReplyCode::frame_error, "the message's retry token is too large");
      retries_->incoming += *piece;
      return {};
    }
  const Result<bool> whole = content_->add(frame);
  if (!whole) return std::unexpected(whole.error());
  if (content_->in_pieces())
    if (auto sent = on_pieces(); !sent) return sent;
  if (frame.type == amqp::FrameType::header) {
    incoming_.head_bytes = frame.payload.size() + native_.size();
    incoming_.body_bytes = declared_body_size(frame.payload);
    if (auto room = service_channel_.publisher().begin_receiving(incoming_); !room) return room;
  }
  return *whole ? on_message(content_->take()) : Result<void>();
}

void Publishing::reset_assembler() {
  content_.emplace(settings_.max_message_size, settings_.body_part_bytes);
  native_.shrink_to_fit();
}

Result<void> Publishing::on_message(service::Message message) {
  message.native = native_;
  service::Publisher& publisher = service_channel_.publisher();
  if (publisher.is_uploading()) return publisher.end(message);
  if (message.immediate) return no_immediate();
  const Result<service::PublishTag> tag = next_tag();
  if (!tag) return std::unexpected(tag.error());
  return publisher.publish(message, *tag);
}

Result<service::PublishTag> Publishing::next_tag() {
  if (!confirms_.selected()) return 0;
  const service::PublishTag tag = confirms_.next();
  if (retries_) [[unlikely]]
    if (auto begun = retries_->service.begin(tag, std::exchange(retries_->incoming, {})); !begun)
      return std::unexpected(begun.error());
  return tag;
}

Result<void> Publishing::on_pieces() {
  service::Publisher& publisher = service_channel_.publisher();
  if (!publisher.is_uploading()) {
    const service::Message head = content_->head();
    if (head.immediate) return no_immediate();
    const Result<service::PublishTag> tag = next_tag();
    if (!tag) return std::unexpected(tag.error());
    if (auto begun = publisher.begin(head, *tag); !begun) return begun;
  }
  if (content_->has_piece()) publisher.add(content_->take_piece());
  return {};
}

void Publishing::on_published(service::PublishTag tag, service::PublishResult result) {
  confirms_.resolve(tag, service::is_confirmed(result));
  if (retries_) [[unlikely]]
    if (auto token = retries_->service.finish(tag, result))
      retries_->to_send.emplace(tag, *std::move(token));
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
      write_nack(answer);
  }
}

void Publishing::write_nack(const Confirms::Answer& answer) {
  if (retries_)
    if (const auto token = retries_->to_send.extract(answer.tag))
      amqp::write_retry_frames(answers_.output.bodies().writer(answers_.channel), answers_.channel,
                               token.mapped());
  answers_.write(amqp::BasicNack{answer.tag, answer.multiple, true});
}

void Publishing::close() {
  content_->reset();
  write_confirms();
}

Result<void> Publishing::on(const amqp::ConfirmSelect& method) {
  if (service_channel_.is_transactional())
    return fail(ReplyCode::precondition_failed, "cannot switch from tx to confirm mode");
  confirms_.select();
  if (answers_.output.has_retry_frames() && !retries_)
    retries_ = std::make_unique<Retries>(
        service_channel_.publisher().enable_selective_retry(answers_.output.is_in_process()));
  answers_.write(amqp::ConfirmSelectOk{}, method.no_wait);
  return {};
}

Result<void> Publishing::on(const amqp::TxSelect&) {
  if (confirms_.selected())
    return fail(ReplyCode::precondition_failed, "cannot switch from confirm to tx mode");
  return service_channel_.begin_transactions(answers_.later(amqp::TxSelectOk{}));
}

Result<void> Publishing::on(const amqp::TxCommit&) {
  return service_channel_.commit(answers_.later(amqp::TxCommitOk{}));
}

Result<void> Publishing::on(const amqp::TxRollback&) {
  Result<void> rolled_back = service_channel_.roll_back();
  if (rolled_back) answers_.write(amqp::TxRollbackOk{});
  return rolled_back;
}

}  // namespace warren::amqp091
