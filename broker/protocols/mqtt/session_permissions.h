// SessionPermissions: the permissions that a client needs to resume or discard the existing session
// of its client id, which another user may have created. Owned by the Handshake until CONNACK;
// lives on its reactor. docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <set>
#include <string>
#include <tuple>

#include "broker/protocols/mqtt/connection_context.h"

namespace warren::mqtt {

class SessionPermissions {
 public:
  // Reads the session's queues and subscriptions from this node's catalog. A repeated call adds
  // only the permissions that have not been granted yet.
  void collect(const ConnectionContext& context, bool clean_start);
  // Error: 403. Call it inside service::Login::attempt(). It continues where it stopped, because a
  // session can need more decisions than the login caches.
  Result<void> check(const ConnectionContext& context);

 private:
  using Permission = std::tuple<service::Resource, service::Access, std::string>;

  void require(Permission permission);

  std::set<Permission> unchecked_, granted_;
};

// Checks configure permission on the replicated queues that the session's expiry would delete.
// Error: 403. Call it inside service::Login::attempt().
Result<void> check_session_expiry_permission(const ConnectionContext& context);

}  // namespace warren::mqtt
