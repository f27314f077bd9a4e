// Hub: what the connections of one reactor share: their broker, the settings, the bound of their
// input buffers, and the list of themselves. Owned by the listener group; its reactor.
#pragma once

#include <atomic>
#include <boost/container/flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include "broker/protocols/amqp091/settings.h"
#include "broker/runtime/timer.h"
#include "broker/service/broker.h"

namespace warren::amqp091 {

class Connection;

// The node's connections, and apart from them those that are only told that there are too many.
struct ConnectionCounts {
  std::atomic<std::uint32_t> open{0}, refusing{0};
};

struct Hub {
  const std::shared_ptr<service::Broker> broker;
  const Settings& settings;
  ConnectionCounts& counts;  // of all hubs
  runtime::Reactor& reactor = broker->reactor();
  runtime::Timer stopping{reactor};
  std::size_t input_octets = 0;  // of all connections' input buffers
  boost::container::flat_map<std::uint64_t, std::shared_ptr<Connection>> connections{};
};

}  // namespace warren::amqp091
