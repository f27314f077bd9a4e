// LdapServers: runs a request on the first server that answers, and keeps connections for later
// requests. It begins with the server that answered last. It blocks; any thread of a WorkerPool.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <vector>

#include "broker/auth_backends/ldap/ldap_connection.h"

namespace warren::auth_backends {

class LdapServers {
 public:
  // It must begin with a bind, because the connection may still be bound as another user.
  using Request = std::function<void(LdapConnection&)>;

  explicit LdapServers(config::LdapSettings settings);

  // Repeats `request` on another connection if its connection fails. After an error, whatever the
  // request has computed is invalid.
  Result<void> run(const Request& request, Deadline deadline);

 private:
  struct Idle {
    std::size_t server;
    LdapConnection connection;
    Deadline expires_at;
  };

  Result<void> run_on(std::size_t server, const Request& request, Deadline deadline);
  Result<void> use(std::size_t server, LdapConnection connection, const Request& request);
  std::optional<LdapConnection> take_idle(std::size_t server);

  const config::LdapSettings settings_;
  std::vector<config::Endpoint> servers_;
  std::atomic<std::size_t> preferred_{0};
  std::mutex mutex_;
  std::list<Idle> idle_;  // the newest last; at most one for each thread
};

}  // namespace warren::auth_backends
