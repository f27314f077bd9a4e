// Consuming: the methods by which one channel takes and settles messages, and the frames of its
// deliveries. Owned by the channel; lives on its reactor. Source: AMQP 0-9-1 §1.8, and RabbitMQ's
// basic.nack.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include "broker/protocols/amqp091/method_writer.h"
#include "broker/protocols/amqp091/topology.h"
#include "broker/service/channel.h"

namespace warren::amqp091 {

class Consuming final : public service::DeliverySink {
 public:
  // `supports_cancel_notify`: the client's capability consumer_cancel_notify.
  Consuming(MethodWriter answers, const service::Client& client, service::Channel& channel,
            const Topology& topology, bool supports_cancel_notify)
      : answers_(answers),
        client_(client),
        service_channel_(channel),
        topology_(topology),
        hears_cancels_(supports_cancel_notify) {}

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
  service::Subscriber& subscriber() { return service_channel_.subscriber(); }
  bool has_room() const override { return answers_.output.has_room(answers_.channel); }
  bool has_room_for_reply(std::size_t bytes) const override {
    return answers_.output.has_room_for_reply(bytes);
  }
  bool is_stalled() const override { return answers_.output.is_stalled(); }
  void deliver(const service::OutgoingMessage& outgoing) override;
  std::uint64_t written_bytes() const override;
  bool supports_cancel_notify() const override { return hears_cancels_; }
  void on_cancelled(const std::string& consumer) override;
  void warn_of_large_properties(QueueId id, std::string_view consequence);
  void write(const service::OutgoingMessage& outgoing, std::string_view properties);

  const MethodWriter answers_;
  const service::Client& client_;
  service::Channel& service_channel_;
  const Topology& topology_;
  const bool hears_cancels_;
  bool has_warned_ = false;
};

}  // namespace warren::amqp091
