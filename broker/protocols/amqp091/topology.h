// Topology: handles the exchange.* and queue.* methods of one channel. It remembers the queue that
// an empty name refers to. Owned by the channel; lives on its reactor. Source: AMQP 0-9-1 §1.6,
// §1.7.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "broker/protocols/amqp091/method_writer.h"
#include "broker/service/channel.h"

namespace warren::amqp091 {

class Topology {
 public:
  Topology(MethodWriter answers, service::Channel& channel)
      : answers_(answers), service_channel_(channel) {}

  Result<void> on(const amqp::ExchangeDeclare& method);
  Result<void> on(const amqp::ExchangeDelete& method);
  Result<void> on(const amqp::ExchangeBind& method);
  Result<void> on(const amqp::ExchangeUnbind& method);
  Result<void> on(const amqp::QueueDeclare& method);
  Result<void> on(const amqp::QueueBind& method);
  Result<void> on(const amqp::QueueUnbind& method);
  Result<void> on(const amqp::QueuePurge& method);
  Result<void> on(const amqp::QueueDelete& method);

  // An empty name stands for the queue that the channel declared last.
  std::string queue_named(std::string_view given) const {
    return given.empty() ? last_declared_ : std::string(given);
  }
  // Deletes the server-named queues that were answered after the socket was lost. Call it when the
  // channel runs no more frames.
  void discard_unanswered_queues(service::Client& client);

 private:
  service::Topology& topology() { return service_channel_.topology(); }
  template <typename Method>
  service::Binding queue_binding(const Method& method) const;

  const MethodWriter answers_;
  service::Channel& service_channel_;
  std::string last_declared_;
  std::vector<std::string> unanswered_queues_;
};

}  // namespace warren::amqp091
