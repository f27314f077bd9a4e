#include "broker/auth_backends/limited_backend.h"

#include <mutex>
#include <utility>

#include "broker/auth/chain.h"
#include "broker/auth_backends/login_limiter.h"
#include "broker/auth_backends/oauth2/token.h"
#include "broker/auth_backends/refusal.h"
#include "broker/runtime/system_clock.h"

namespace warren::auth_backends {

namespace {

class LimitedBackend final : public auth::Backend {
 public:
  LimitedBackend(std::vector<std::shared_ptr<auth::Backend>> backends, config::LoginLimit limit)
      : chain_(std::move(backends)), limit_(limit), limiter_(limit) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override {
    // Tokens cannot be guessed, and the tokens of different users arrive under the same name.
    if (limit_.failures == 0 || credentials.proof != auth::Proof::password ||
        looks_like_token(credentials.password))
      return chain_.authenticate(credentials, connection, std::move(done));
    const auto attempt =
        LoginLimiter::attempt_of(credentials.user, connection.peer_host, credentials.password);
    if (!admit(attempt))
      return done(
          refusal("too many failed logins of this user from this address, so the password "
                  "was not checked: wait up to {} ms (warren.login_limit.window_ms)",
                  limit_.window.count()));
    chain_.authenticate(credentials, connection,
                        [this, attempt, done = std::move(done)](Result<auth::Identity> user) {
                          // After an outage it still counts as a guess, but may be repeated freely.
                          if (!is_outage(user)) record(attempt, user.has_value());
                          done(std::move(user));
                        });
  }

  void stop() override { chain_.stop(); }
  void clear_cache() override { chain_.clear_cache(); }

 private:
  bool admit(const LoginLimiter::Attempt& attempt) {
    const std::lock_guard lock(mutex_);
    return limiter_.admit(attempt, runtime::boot_now());
  }

  void record(const LoginLimiter::Attempt& attempt, bool succeeded) {
    const std::lock_guard lock(mutex_);
    limiter_.record(attempt, succeeded);
  }

  const auth::Chain chain_;
  const config::LoginLimit limit_;
  std::mutex mutex_;
  LoginLimiter limiter_;
};

}  // namespace

std::shared_ptr<auth::Backend> make_limited_backend(
    std::vector<std::shared_ptr<auth::Backend>> backends, config::LoginLimit limit) {
  return std::make_shared<LimitedBackend>(std::move(backends), limit);
}

}  // namespace warren::auth_backends
