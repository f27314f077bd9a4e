// Brokers: the Broker of each reactor, and the way to tell all of them something. Owned by node;
// any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>
#include "broker/service/broker.h"

namespace warren::service {

class Brokers {
 public:
  // `authenticator` outlives all clients.
  Brokers(const std::vector<Broker::Ports>& reactors, const Settings& settings,
          Authenticator& authenticator);

  const std::vector<std::shared_ptr<Broker>>& all() const { return brokers_; }
  // Blocks clients that publish ("low on memory"); empty: no alarm.
  void set_alarm(const std::string& reason);
  // Every client is told to go before its reactor runs a task that the caller posts later.
  void stop();

 private:
  std::vector<std::shared_ptr<Broker>> brokers_;
};

}  // namespace warren::service
