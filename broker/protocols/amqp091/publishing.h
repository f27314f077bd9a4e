// Publishing: basic.publish and its content frames, returns, confirms and transactions of one
// channel. Owned by the channel; its reactor. Source: AMQP 0-9-1 §1.8, §1.9, §4.2.6.
#pragma once

#include <span>
#include "broker/amqp_codec/content.h"
#include "broker/protocols/amqp091/answers.h"
#include "broker/protocols/amqp091/confirms.h"
#include "broker/service/conversation.h"

namespace warren::amqp091 {

class Publishing final : public service::PublishSink {
 public:
  Publishing(const service::Settings& settings, Answers answers,
             service::Conversation& conversation)
      : answers_(answers),
        conversation_(conversation),
        content_(settings.max_message_size, settings.body_part_octets) {}

  Result<void> on(const amqp::BasicPublish& method);
  Result<void> on(const amqp::ConfirmSelect& method);
  Result<void> on(const amqp::TxSelect&);
  Result<void> on(const amqp::TxCommit&);
  Result<void> on(const amqp::TxRollback&);
  bool expects_content() const { return !content_.idle(); }
  Result<void> on_content(const amqp::Frame& frame);

  const Confirms& confirms() const { return confirms_; }
  void write_confirms();
  void rest() { confirms_.rest(); }
  void close();

 private:
  Result<void> on_message(const service::Message& message);
  Result<void> on_pieces();
  service::PublishTag next_tag() { return confirms_.selected() ? confirms_.next() : 0; }
  void on_published(service::PublishTag tag, bool accepted) override;
  void on_returned(const queue::Content& content, std::span<const Bytes> pieces) override;

  const Answers answers_;
  service::Conversation& conversation_;
  amqp::ContentAssembler content_;
  Confirms confirms_;
};

}  // namespace warren::amqp091
