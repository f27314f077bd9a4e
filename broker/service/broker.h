// Broker: what the clients of one reactor share: groups, definitions, settings, counts and the
// alarm. It decides when their clocks tick: only while there are clients. Made by Brokers; its
// reactor.
#pragma once

#include <atomic>
#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include "broker/metrics/counts.h"
#include "broker/metrics/usage.h"
#include "broker/routing/hash.h"
#include "broker/runtime/reactor.h"
#include "broker/runtime/timer.h"
#include "broker/service/authenticator.h"
#include "broker/service/definitions.h"
#include "broker/service/event_log.h"
#include "broker/service/groups.h"
#include "broker/service/settings.h"

namespace warren::service {

class Client;

class Broker {
 public:
  // These outlive all clients that have not left.
  struct Ports {
    runtime::Reactor& reactor;
    Groups& groups;
    Definitions& definitions;
  };
  // One for all reactors of the node.
  struct Common {
    const Settings settings;
    Authenticator& authenticator;
    const std::shared_ptr<metrics::Usage> usage = std::make_shared<metrics::Usage>();
    const std::shared_ptr<EventLog> events = std::make_shared<EventLog>();
    std::atomic<std::uint64_t> last_key{0};
  };

  Broker(const Ports& ports, std::shared_ptr<Common> common);

  runtime::Reactor& reactor() const { return ports_.reactor; }
  Groups& groups() const { return ports_.groups; }
  Definitions& definitions() const { return ports_.definitions; }
  // Lives until the reactor's next task.
  const catalog::Snapshot& catalog() const { return *ports_.definitions.catalog(); }
  const Settings& settings() const { return common_->settings; }
  Authenticator& authenticator() const { return common_->authenticator; }
  const std::shared_ptr<metrics::Usage>& usage() const { return common_->usage; }
  Traffic& traffic() const { return *traffic_; }
  EventLog& events() const { return *common_->events; }
  metrics::Totals totals() const;
  // This node and its incarnation.
  SessionId life() const;
  // For a new client; never given again by this process. Any thread.
  std::uint64_t next_key() { return ++common_->last_key; }
  // One a publish, for choices that anybody may foresee.
  std::uint64_t draw() { return routing::hash_mix(++draws_, 0); }

  // From here on its traffic and the events hear of definitions.
  void watch_definitions() { definitions().report_to({traffic_, common_->events}); }

  // Why publishers are blocked; empty: they are not.
  const std::string& alarm() const { return alarm_; }
  void set_alarm(std::string reason);
  // Tells all clients to go.
  void stop();
  bool is_stopped() const { return stopped_; }

  // Null: not of this reactor, or gone.
  const Client* find(std::uint64_t key) const;
  void add(Client& client);
  void remove(const Client& client);

 private:
  void tick();

  const Ports ports_;
  const std::shared_ptr<Common> common_;
  const std::shared_ptr<Traffic> traffic_;
  boost::container::flat_map<std::uint64_t, Client*> clients_;
  runtime::Timer ticker_;
  std::uint64_t draws_;
  std::string alarm_;
  bool stopped_ = false;
};

// 320: the node stops.
Error shutdown_error();

}  // namespace warren::service
