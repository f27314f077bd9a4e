// Defining: the classes exchange and queue of one channel. It knows the queue that an empty name
// stands for. Owned by the channel; its reactor. Source: AMQP 0-9-1 §1.6, §1.7.
#pragma once

#include <string>
#include <string_view>
#include "broker/protocols/amqp091/answers.h"
#include "broker/service/conversation.h"

namespace warren::amqp091 {

class Defining {
 public:
  Defining(Answers answers, service::Conversation& conversation)
      : answers_(answers), conversation_(conversation) {}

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

 private:
  service::Definer& definer() { return conversation_.definer(); }
  template <typename Method>
  service::Binding queue_binding(const Method& method) const;

  const Answers answers_;
  service::Conversation& conversation_;
  std::string last_declared_;
};

}  // namespace warren::amqp091
