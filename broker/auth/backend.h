// Backend: one source of users, such as the catalog or a directory server. Owned by the Chain;
// called concurrently from any reactor.
#pragma once

#include <functional>

#include "broker/auth/credentials.h"
#include "broker/auth/identity.h"
#include "broker/base/result.h"
#include "broker/net/connection_info.h"

namespace warren::auth {

// Unlike Done, it may be called on any thread, and before the call that received it has returned.
// Error: 403. Its text is for the log only, and is empty if the reason is not worth logging. A
// back end returns 404 instead if it has nothing to compare the credentials with, 530 if no further
// back end may see them, and 541 if its server has failed, so that they may well be valid.
using LoginCallback = std::function<void(Result<Identity>)>;

class Backend {
 public:
  virtual ~Backend() = default;

  // Must not block for longer than it takes to hash one password. `done` is called once, within a
  // bounded time. The arguments are valid only during the call.
  virtual void authenticate(const Credentials& credentials, const net::ConnectionInfo& connection,
                            LoginCallback done) = 0;
  // If false, the Chain never passes it credentials with Proof::scram.
  virtual bool takes_scram() const { return false; }
  // Cancels the pending logins and the checks of its authorizers. No callback runs after it has
  // returned. Called before the reactors are destroyed, perhaps more than once.
  virtual void stop() {}
  // Whether its server has just let a request time out, so that the next one probably will too.
  virtual bool is_hanging() const { return false; }
  // Follows an authenticate() that is still pending. Calls `proceed` at most once, on any thread,
  // if later back ends should not wait for that answer any longer.
  virtual void when_stalled(const Credentials&, const std::function<void()>& proceed) {
    if (is_hanging()) proceed();
  }
  // Forgets cached logins and decisions.
  virtual void clear_cache() {}
};

}  // namespace warren::auth
