#include "broker/protocols/stomp/sending.h"

#include <utility>

#include "broker/protocols/stomp/codec/message_headers.h"

namespace warren::stomp {

Checked<void> Sending::on_head(const Head& head, std::string_view reply_queue) {
  Checked<service::Enlistment> enlistment = transactions_.enlist_send(head);
  if (!enlistment) return std::unexpected(enlistment.error());
  if (head.find("message-id"))
    return reject("Invalid header", "'message-id' is not allowed on 'SEND'.\n");
  const Settings& settings = context_.settings;
  if (auto read = read_destination(head, settings.default_topic_exchange, destination_); !read)
    return read;
  if (auto written = write_properties(head, reply_queue, properties_); !written) return written;
  if (declarer_.needs_declare(destination_)) {
    Checked<void> begun = declarer_.declare(head, destination_.kind, destination_.key,
                                            [](const service::DeclaredQueue&) {});
    if (!begun || !channel_.is_open()) return begun;
  }
  const service::PublishTag tag = *enlistment ? 0 : receipts_.await_confirm();
  message_.emplace(
      channel_.publisher(), settings,
      IncomingMessage::Start{{.exchange = destination_.exchange,
                              .routing_key = destination_.key,
                              .raw_properties = properties_,
                              .properties = amqp::scan_properties(properties_).value()},
                             head.content_length,
                             tag,
                             *std::move(enlistment)});
  return {};
}

Checked<void> Sending::on_piece(const BodyReader::Piece& piece) {
  if (!message_) return {};
  const Result<void> added = message_->add(piece);
  if (piece.is_last) message_.reset();
  return checked(added);
}

void Sending::rest() {
  if (!message_) std::string().swap(properties_);
}

}  // namespace warren::stomp
