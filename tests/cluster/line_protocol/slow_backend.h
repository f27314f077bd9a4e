// SlowBackend: an authentication back end that answers from a thread of its own, after a delay, as
// a directory server would. Every user has the password "directory". Users may access everything
// whose name does not contain "forbidden". Any thread.
#pragma once

#include <memory>

#include "broker/auth/backend.h"
#include "broker/runtime/reactor.h"

namespace warren::line {

class SlowBackend final : public auth::Backend,
                          private auth::Authorizer,
                          public std::enable_shared_from_this<SlowBackend> {
 public:
  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override;
  void stop() override { thread_.stop(); }

 private:
  std::optional<bool> check_now(const auth::AccessRequest&) override { return std::nullopt; }
  void check(const auth::AccessRequest& request, std::function<void(auth::Decision)> done) override;
  void after(Milliseconds delay, std::function<void()> reply);

  runtime::Reactor thread_{"directory"};
};

}  // namespace warren::line
