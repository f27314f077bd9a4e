// Consuming: the methods by which one channel takes and settles messages, and the frames of its
// deliveries. Owned by the channel; its reactor. Source: AMQP 0-9-1 §1.8, and RabbitMQ's
// basic.nack.
#pragma once

#include <cstdint>
#include <string>
#include "broker/protocols/amqp091/answers.h"
#include "broker/protocols/amqp091/defining.h"
#include "broker/service/conversation.h"

namespace warren::amqp091 {

class Consuming final : public service::DeliverySink {
 public:
  // `hears_cancels`: the client's capability consumer_cancel_notify.
  Consuming(Answers answers, service::Conversation& conversation, const Defining& defining,
            bool hears_cancels)
      : answers_(answers),
        conversation_(conversation),
        defining_(defining),
        hears_cancels_(hears_cancels) {}

  Result<void> on(const amqp::BasicQos& method);
  Result<void> on(const amqp::BasicConsume& method);
  Result<void> on(const amqp::BasicCancel& method);
  Result<void> on(const amqp::BasicGet& method);
  Result<void> on(const amqp::BasicAck& method);
  Result<void> on(const amqp::BasicNack& method);
  Result<void> on(const amqp::BasicReject& method);
  Result<void> on(const amqp::BasicRecover& method);
  Result<void> on(const amqp::BasicRecoverAsync& method);

 private:
  service::Subscriber& subscriber() { return conversation_.subscriber(); }
  bool has_room() const override { return answers_.output.has_room(answers_.channel); }
  void deliver(const service::Handout& handout) override;
  std::uint64_t written_octets() const override;
  bool hears_cancels() const override { return hears_cancels_; }
  void on_cancelled(const std::string& consumer) override;

  const Answers answers_;
  service::Conversation& conversation_;
  const Defining& defining_;
  const bool hears_cancels_;
};

}  // namespace warren::amqp091
