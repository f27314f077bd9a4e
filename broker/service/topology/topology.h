// Topology: validates a client's declare, delete, purge, bind and unbind requests, and submits them
// to the cluster. Permissions, names and arguments are checked in RabbitMQ's order and with its
// error texts. Owned by the channel; lives on its reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include "broker/service/call_sequencer.h"
#include "broker/service/client.h"
#include "broker/service/consume/subscriber.h"
#include "broker/service/topology/declarations.h"

namespace warren::service {

class HistoryReplay;

class Topology {
 public:
  using Declared = Then<const DeclaredQueue&>;

  Topology(Client& client, CallSequencer& sequencer, Subscriber& subscriber)
      : client_(client), sequencer_(sequencer), subscriber_(subscriber) {}

  // Errors of all calls: 403 to 406; 541, no leader in time. Deleting or unbinding something that
  // does not exist is not an error. The numbers passed to `then` count the removed messages.
  Result<void> declare_queue(const QueueDeclaration& queue, const Declared& then);
  Result<void> purge_queue(std::string_view name, const Then<std::uint64_t>& then);
  Result<void> delete_queue(const QueueDeletion& deletion, const Then<std::uint64_t>& then);
  Result<void> declare_exchange(const ExchangeDeclaration& exchange, const Then<>& then);
  Result<void> delete_exchange(std::string_view given, bool if_unused, const Then<>& then);
  Result<void> bind(const Binding& binding, const Then<>& then);
  Result<void> unbind(const Binding& binding, const Then<>& then);

  // Called by the channel.
  void on_purged(const queue::Outcome& outcome);
  void close() { history_.reset(); }

 private:
  const catalog::Snapshot& catalog() const { return client_.context().catalog(); }
  Definitions& definitions() const { return client_.context().definitions(); }
  const std::string& vhost() const { return client_.login().vhost(); }

  Result<void> find_reply_queue(const std::string& name, const Declared& then);
  Result<void> find_queue(const QueueDeclaration& wanted, const std::string& name,
                          const Declared& then);
  Result<void> make_queue(const QueueDeclaration& queue, const std::string& name, BootTime deadline,
                          const Declared& then);
  Result<void> make_queue_again(const QueueDeclaration& queue, const std::string& name,
                                BootTime deadline, const Declared& then);
  Result<void> on_declared(const catalog::Outcome& outcome, const QueueDeclaration& wanted,
                           const std::string& name, BootTime deadline, const Declared& then);
  Result<void> count(const catalog::QueueInfo& queue, bool created, const Declared& then,
                     const CallSequencer::Step& if_gone);
  Result<void> try_purge_queue(std::string_view name, const Then<std::uint64_t>& then);
  Result<void> try_delete_queue(const QueueDeletion& deletion, const Then<std::uint64_t>& then);
  Result<void> find_exchange(const std::string& name, const Then<>& then);
  Result<void> make_exchange(const ExchangeDeclaration& exchange, const std::string& name,
                             const Then<>& then);
  Result<void> may_pass_on(Resource resource, std::string_view name,
                           std::optional<std::string_view> exchange);
  Result<catalog::Bind> check_binding(const Binding& binding);
  Result<void> try_bind(std::string_view call, const Binding& binding, const Then<>& then);
  Result<void> give_history(std::string_view call, const catalog::Bind& bound, const Then<>& then);
  void remove(std::string_view call, catalog::Command command, const Then<>& then);

  Client& client_;
  CallSequencer& sequencer_;
  Subscriber& subscriber_;
  std::function<void(const queue::Outcome&)> purged_;
  std::shared_ptr<HistoryReplay> history_;  // of the bind that waits
};

}  // namespace warren::service
