// Hub: what the connections of one reactor share: the reactor, the way into the cluster, the
// settings, and the list of themselves. Owned by the listener group; its reactor.
#pragma once

#include <atomic>
#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <memory>
#include <random>
#include <string>

#include "broker/metrics/usage.h"
#include "broker/protocols/amqp091/authenticator.h"
#include "broker/protocols/amqp091/delivery.h"
#include "broker/protocols/amqp091/settings.h"
#include "broker/routing/hash.h"
#include "broker/runtime/reactor.h"
#include "broker/runtime/timer.h"
#include "broker/service/definitions.h"
#include "broker/service/groups.h"

namespace warren::amqp091 {

class Connection;

// The node's connections, those that are only told that there are too many apart; and what vhosts
// and users have open.
struct ConnectionCounts {
  std::atomic<std::uint32_t> open{0}, refusing{0};
  const std::shared_ptr<metrics::Usage> usage = std::make_shared<metrics::Usage>();
};

struct Hub {
  Hub(runtime::Reactor& on, service::Groups& into, service::Definitions& defined,
      const Settings& given, Authenticator& who, ConnectionCounts& of_all)
      : reactor(on),
        groups(into),
        definitions(defined),
        settings(given),
        authenticator(who),
        counts(of_all),
        ticker(on) {}

  // Tells leaders what a socket has taken of their deliveries.
  auto reporter() {
    return [this](DeliveryReports::To to, std::uint64_t messages) {
      groups.grant(to.group, queue_group::Taken{to.consumer, messages});
    };
  }

  // One a publish, for choices that anybody may foresee.
  std::uint64_t draw() { return routing::hash_mix(++draws, 0); }

  runtime::Reactor& reactor;
  service::Groups& groups;
  service::Definitions& definitions;
  const Settings& settings;
  Authenticator& authenticator;
  ConnectionCounts& counts;  // of all hubs
  runtime::Timer ticker;
  std::size_t input_octets = 0;  // of all connections' input buffers
  std::uint64_t draws = std::random_device()();
  std::string alarm;  // why publishers are blocked; empty: they are not
  boost::container::flat_map<std::uint64_t, std::shared_ptr<Connection>> connections;
};

}  // namespace warren::amqp091
