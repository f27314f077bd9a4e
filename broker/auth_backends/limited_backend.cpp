#include "broker/auth_backends/limited_backend.h"

#include <cstddef>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "broker/auth/chain.h"
#include "broker/auth_backends/login_limiter.h"
#include "broker/auth_backends/oauth2/token.h"
#include "broker/auth_backends/refusal.h"
#include "broker/runtime/system_clock.h"

namespace warren::auth_backends {

namespace {

// A waiting login counts with the size of its credentials and an estimate for the rest.
constexpr std::size_t waiting_login_overhead_bytes = 1024;
constexpr std::size_t max_waiting_bytes_per_source = 4u << 20;
constexpr std::size_t max_waiting_login_bytes = 16u << 20;
constexpr Milliseconds max_login_wait{10000};  // the default handshake_timeout

// Tokens cannot be guessed, and the tokens of different users arrive under the same name.
bool may_be_a_guess(const auth::Credentials& credentials) {
  if (credentials.is_from_session) return false;
  return credentials.proof == auth::Proof::scram ||
         (credentials.proof == auth::Proof::password && !looks_like_token(credentials.password));
}

// Two proofs of one wrong password look like two passwords. SCRAM has its own allowance, so that a
// client which keeps retrying cannot lock its user out of the other mechanisms and protocols.
LoginLimiter::Attempt limited_attempt(const auth::Credentials& credentials,
                                      const net::ConnectionInfo& connection) {
  if (credentials.proof != auth::Proof::scram)
    return LoginLimiter::attempt_of(credentials.user, connection.peer_host, credentials.password);
  return LoginLimiter::attempt_of(credentials.user, connection.peer_host + " SCRAM",
                                  credentials.scram.auth_message);
}

class LimitedBackend final : public auth::Backend {
 public:
  LimitedBackend(std::vector<std::shared_ptr<auth::Backend>> backends, config::LoginLimit limit)
      : chain_(std::move(backends)), limit_(limit), limiter_(limit) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override {
    if (limit_.failures == 0 || !may_be_a_guess(credentials))
      return chain_.authenticate(credentials, connection, std::move(done));
    Login login{limited_attempt(credentials, connection), credentials, connection, std::move(done),
                runtime::boot_now()};
    std::unique_lock lock(mutex_);
    if (!admit(login, login.arrived_at)) {
      if (has_room_for(login)) return enqueue(std::move(login));
      login.error = overload();
    }
    lock.unlock();
    run(std::move(login));
  }

  bool takes_scram() const override { return true; }

  void stop() override {
    std::unique_lock lock(mutex_);
    waiting_.clear();
    waiting_bytes_ = 0;
    ready_.clear();
    lock.unlock();
    chain_.stop();
  }

  void clear_cache() override { chain_.clear_cache(); }

 private:
  using Admission = LoginLimiter::Admission;
  using Outcome = LoginLimiter::Outcome;

  struct Login {
    std::size_t bytes() const {
      return waiting_login_overhead_bytes + credentials.user.size() + credentials.password.size() +
             credentials.client_id.size() + credentials.vhost.size() +
             credentials.scram.auth_message.size() + credentials.scram.client_proof.size();
    }

    LoginLimiter::Attempt attempt;
    auth::Credentials credentials;
    net::ConnectionInfo connection;
    auth::LoginCallback done;
    BootTime arrived_at;
    std::optional<Error> error{};  // set if its password is not to be checked
  };
  struct Queue {
    std::deque<Login> logins;
    std::size_t bytes = 0;
  };

  static Error overload() {
    return outage(
               "too many logins of this user from this address are in progress, so the password "
               "was not checked: try again, or raise warren.login_limit.failures")
        .error();
  }

  void run(Login login) {
    if (login.error) return login.done(std::unexpected(*std::move(login.error)));
    auto answered = [this, attempt = login.attempt, done = std::move(login.done)](
                        const Result<auth::Identity>& user, bool is_rejected) {
      Outcome outcome = user ? Outcome::accepted : Outcome::rejected;
      if (is_outage(user)) outcome = is_rejected ? Outcome::rejected_in_outage : Outcome::unchecked;
      // The logins that have waited for this timeout must not each wait for another.
      const bool has_timed_out = is_outage(user) && chain_.is_hanging();
      std::unique_lock lock(mutex_);
      limiter_.record(attempt, outcome, runtime::boot_now());
      release_waiting(attempt.source, has_timed_out ? &user.error() : nullptr);
      lock.unlock();
      done(user);
      run_ready();
    };
    chain_.authenticate_in_detail(std::move(login.credentials), std::move(login.connection),
                                  std::move(answered));
  }

  // A back end may answer at once and so release further logins, which must not recurse.
  void run_ready() {
    std::unique_lock lock(mutex_);
    if (std::exchange(is_running_ready_, true)) return;
    while (!ready_.empty()) {
      Login login = std::move(ready_.front());
      ready_.pop_front();
      lock.unlock();
      run(std::move(login));
      lock.lock();
    }
    is_running_ready_ = false;
  }

  // The functions below require the mutex.

  // Returns false if the login must wait.
  bool admit(Login& login, BootTime now) {
    const Admission admission = limiter_.admit(login.attempt, now);
    if (admission == Admission::refuse)
      login.error = refusal(
                        "too many failed logins of this user from this address, so the password "
                        "was not checked: wait up to {} ms (warren.login_limit.window_ms)",
                        limit_.window.count())
                        .error();
    return admission != Admission::wait;
  }

  bool has_room_for(const Login& login) const {
    const auto queue = waiting_.find(login.attempt.source);
    const std::size_t of_source = queue == waiting_.end() ? 0 : queue->second.bytes;
    return of_source + login.bytes() <= max_waiting_bytes_per_source &&
           waiting_bytes_ + login.bytes() <= max_waiting_login_bytes;
  }

  void enqueue(Login login) {
    Queue& queue = waiting_[login.attempt.source];
    queue.bytes += login.bytes();
    waiting_bytes_ += login.bytes();
    queue.logins.push_back(std::move(login));
  }

  // If there is a `failure`, all of them fail with it.
  void release_waiting(const Fingerprint& source, const Error* failure) {
    const auto found = waiting_.find(source);
    if (found == waiting_.end()) return;
    Queue& queue = found->second;
    for (const BootTime now = runtime::boot_now(); !queue.logins.empty();
         queue.logins.pop_front()) {
      Login& login = queue.logins.front();
      if (failure != nullptr)
        login.error = *failure;
      else if (now - login.arrived_at >= max_login_wait)
        login.error = overload();
      else if (!admit(login, now))
        return;
      queue.bytes -= login.bytes();
      waiting_bytes_ -= login.bytes();
      ready_.push_back(std::move(login));
    }
    waiting_.erase(found);
  }

  const auth::Chain chain_;
  const config::LoginLimit limit_;
  std::mutex mutex_;
  LoginLimiter limiter_;
  std::map<Fingerprint, Queue> waiting_;  // by source
  std::size_t waiting_bytes_ = 0;
  std::deque<Login> ready_;  // admitted, or with an error
  bool is_running_ready_ = false;
};

}  // namespace

std::shared_ptr<auth::Backend> make_limited_backend(
    std::vector<std::shared_ptr<auth::Backend>> backends, config::LoginLimit limit) {
  return std::make_shared<LimitedBackend>(std::move(backends), limit);
}

}  // namespace warren::auth_backends
