// StartupBackend: accepts nobody, but reports an outage while the node's users may be missing or
// outdated. A password that no other back end accepts is then not called wrong. Any thread.
#pragma once

#include <atomic>

#include "broker/auth/backend.h"

namespace warren::auth {

class StartupBackend final : public Backend {
 public:
  // The flag must outlive this object.
  explicit StartupBackend(const std::atomic<bool>& has_users) : has_users_(has_users) {}

  void authenticate(const Credentials&, const net::ConnectionInfo&, LoginCallback done) override {
    if (has_users_) return done(fail(ReplyCode::not_found, ""));
    done(fail(ReplyCode::internal_error, "this node is still starting, and may lack some users"));
  }
  bool takes_scram() const override { return true; }

 private:
  const std::atomic<bool>& has_users_;
};

}  // namespace warren::auth
