// Sending: turns SEND frames into publishes. Owned by Commands; lives on its reactor.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/stomp/incoming_message.h"
#include "broker/protocols/stomp/queue_declarer.h"
#include "broker/protocols/stomp/receipts.h"
#include "broker/protocols/stomp/transactions.h"

namespace warren::stomp {

class Sending {
 public:
  Sending(ConnectionContext& context, service::Channel& channel, Receipts& receipts,
          QueueDeclarer& declarer, Transactions& transactions)
      : context_(context),
        channel_(channel),
        receipts_(receipts),
        declarer_(declarer),
        transactions_(transactions) {}

  // `reply_queue`: the queue behind a temporary reply-to, or empty. The channel may be busy
  // afterwards. After an error the body is ignored, and the frame's transaction cannot commit.
  Checked<void> on_head(const Head& head, std::string_view reply_queue);
  Checked<void> on_piece(const BodyReader::Piece& piece);
  void rest();
  void close() { message_.reset(); }

 private:
  ConnectionContext& context_;
  service::Channel& channel_;
  Receipts& receipts_;
  QueueDeclarer& declarer_;
  Transactions& transactions_;
  // The message refers to these two, whose memory is reused.
  Destination destination_;
  std::string properties_;
  std::optional<IncomingMessage> message_;
};

}  // namespace warren::stomp
