#include "broker/protocols/amqp091/topology.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "broker/service/topology/unanswered_declares.h"

namespace warren::amqp091 {

namespace {

template <typename Method>
service::Binding exchange_binding(const Method& method) {
  return {method.source, method.destination, catalog::DestinationKind::exchange, method.routing_key,
          method.arguments};
}

}  // namespace

Result<void> Topology::on(const amqp::ExchangeDeclare& method) {
  const service::ExchangeDeclaration exchange{.name = method.exchange,
                                              .type = method.type,
                                              .passive = method.passive,
                                              .durable = method.durable,
                                              .auto_delete = method.auto_delete,
                                              .internal = method.internal,
                                              .arguments = method.arguments};
  return topology().declare_exchange(exchange,
                                     answers_.later(amqp::ExchangeDeclareOk{}, method.no_wait));
}

Result<void> Topology::on(const amqp::ExchangeDelete& method) {
  return topology().delete_exchange(method.exchange, method.if_unused,
                                    answers_.later(amqp::ExchangeDeleteOk{}, method.no_wait));
}

Result<void> Topology::on(const amqp::ExchangeBind& method) {
  return topology().bind(exchange_binding(method),
                         answers_.later(amqp::ExchangeBindOk{}, method.no_wait));
}

Result<void> Topology::on(const amqp::ExchangeUnbind& method) {
  return topology().unbind(exchange_binding(method),
                           answers_.later(amqp::ExchangeUnbindOk{}, method.no_wait));
}

Result<void> Topology::on(const amqp::QueueDeclare& method) {
  const service::QueueDeclaration queue{.name = method.queue,
                                        .passive = method.passive,
                                        .durable = method.durable,
                                        .exclusive = method.exclusive,
                                        .auto_delete = method.auto_delete,
                                        .arguments = method.arguments,
                                        .wants_counts = !method.no_wait};
  const bool needs_answer = method.queue.empty() && !method.exclusive && !method.no_wait;
  return topology().declare_queue(queue, [this, needs_answer, no_wait = method.no_wait](
                                             const service::DeclaredQueue& made) {
    last_declared_ = made.name;
    if (needs_answer && made.created && !answers_.output.is_open())
      unanswered_queues_.push_back(made.name);
    answers_.write(amqp::QueueDeclareOk{made.name, to_count(made.ready), to_count(made.consumers)},
                   no_wait);
  });
}

void Topology::discard_unanswered_queues(service::Client& client) {
  service::Definitions& definitions = client.context().definitions();
  for (const std::string& name : std::exchange(unanswered_queues_, {}))
    if (const auto* queue = definitions.catalog()->queue(client.login().vhost(), name))
      service::discard_unnamed_queue(definitions, *queue);
}

// Where name and key are empty, both stand for the queue that was declared last.
template <typename Method>
service::Binding Topology::queue_binding(const Method& method) const {
  const bool key_too = method.queue.empty() && method.routing_key.empty();
  return {method.exchange, queue_named(method.queue), catalog::DestinationKind::queue,
          key_too ? last_declared_ : method.routing_key, method.arguments};
}

Result<void> Topology::on(const amqp::QueueBind& method) {
  // A client can bind a queue without knowing its name, and the queue may then hold messages.
  if (method.queue.empty()) std::erase(unanswered_queues_, last_declared_);
  return topology().bind(queue_binding(method),
                         answers_.later(amqp::QueueBindOk{}, method.no_wait));
}

Result<void> Topology::on(const amqp::QueueUnbind& method) {
  return topology().unbind(queue_binding(method), answers_.later(amqp::QueueUnbindOk{}));
}

Result<void> Topology::on(const amqp::QueuePurge& method) {
  return topology().purge_queue(queue_named(method.queue),
                                [this, no_wait = method.no_wait](std::uint64_t count) {
                                  answers_.write(amqp::QueuePurgeOk{to_count(count)}, no_wait);
                                });
}

Result<void> Topology::on(const amqp::QueueDelete& method) {
  return topology().delete_queue({queue_named(method.queue), method.if_unused, method.if_empty},
                                 [this, no_wait = method.no_wait](std::uint64_t count) {
                                   answers_.write(amqp::QueueDeleteOk{to_count(count)}, no_wait);
                                 });
}

}  // namespace warren::amqp091
