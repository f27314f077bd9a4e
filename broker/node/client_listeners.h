// ClientListeners: the node's listeners for messaging clients, one for each protocol. They are
// suspended, resumed and drained together. The HTTP listeners are not among them, because they must
// keep answering. Owned by Node; main thread, and its calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "broker/base/result.h"

namespace warren {

namespace service {
class ReactorContexts;
}

namespace net {
class ConnectionLimiter;
class Listener;
class LoginBudget;
}  // namespace net

// The limit that all client listeners share: the configured one, or a lower one if the process may
// not open enough files, which is logged.
std::shared_ptr<net::ConnectionLimiter> make_client_limiter(std::uint64_t max_connections,
                                                            std::uint64_t descriptor_limit);

// One for each reactor.
std::vector<std::shared_ptr<net::LoginBudget>> make_login_budgets(
    const service::ReactorContexts& contexts);

class ClientListeners {
 public:
  void add(std::shared_ptr<net::Listener> listener) { listeners_.push_back(std::move(listener)); }
  // Closes the listener and its connections.
  void remove(const std::shared_ptr<net::Listener>& listener);
  void clear() { listeners_.clear(); }

  // Stops accepting. Existing connections are not affected.
  void suspend();
  // After an error all listeners are suspended.
  Result<void> resume();
  // Stops accepting and closes all connections.
  void drain();
  // The same, but it stops waiting for the connections after that time.
  void drain_within(std::chrono::nanoseconds timeout);

 private:
  std::vector<std::future<void>> begin_drain();

  std::vector<std::shared_ptr<net::Listener>> listeners_;
};

}  // namespace warren
