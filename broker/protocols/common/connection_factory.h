// Builds the factory with which a net::Listener starts a protocol's connections. Any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "broker/net/input_buffer.h"
#include "broker/net/listener.h"
#include "broker/service/reactor_contexts.h"

namespace warren::protocols {

// `Connection` is a ClientConnection that is constructed from (shared, stream, slot, more...).
// REQUIRES: the listener has the reactors of `contexts`, in the same order.
template <typename Connection, typename Settings, typename... More>
net::ConnectionFactory make_connection_factory(const service::ReactorContexts& contexts,
                                               const Settings& settings, const More&... more) {
  const net::InputBudget input{settings.read_buffer_bytes, settings.input_bytes};
  std::vector<typename Connection::Shared> shared;
  for (const std::shared_ptr<service::ReactorContext>& context : contexts.all())
    shared.push_back({context, std::make_shared<const Settings>(settings),
                      std::make_shared<net::InputBudget>(input)});
  return [shared = std::move(shared), more...](net::Stream stream, net::ConnectionSlot slot,
                                               std::size_t reactor) {
    auto connection = std::make_shared<Connection>(shared.at(reactor), std::move(stream),
                                                   std::move(slot), more...);
    Connection::start_reading(connection);
    return connection;
  };
}

}  // namespace warren::protocols
