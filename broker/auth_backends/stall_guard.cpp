#include "broker/auth_backends/stall_guard.h"

#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "broker/auth_backends/lru_map.h"
#include "broker/auth_backends/worker_pool.h"

namespace warren::auth_backends {

namespace {

// A healthy server answers sooner, and can thus accept a user that was added to it recently.
constexpr Milliseconds stall_grace{250};
constexpr std::size_t max_previous_answers = 16384;  // about 2 MB

class StallGuard final : public auth::Backend {
 public:
  explicit StallGuard(std::shared_ptr<auth::Backend> backend) : backend_(std::move(backend)) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override {
    auto answered = [this, key = key_of(credentials),
                     done = std::move(done)](Result<auth::Identity> user) {
      if (!is_outage(user)) remember(key, user.has_value());
      done(std::move(user));
    };
    backend_->authenticate(credentials, connection, std::move(answered));
  }

  void when_stalled(const auth::Credentials& credentials,
                    const std::function<void()>& proceed) override {
    const std::optional<bool> was_accepted = previous_answer(key_of(credentials));
    if (was_accepted.value_or(false)) return;
    if (backend_->is_hanging()) return proceed();
    if (!was_accepted.has_value()) return;
    const auto wait = [](Deadline deadline) {
      std::this_thread::sleep_until(deadline);
      return Result<void>();
    };
    timer_->submit<void>(wait, [proceed](const Result<void>&) { proceed(); });
  }

  bool takes_scram() const override { return backend_->takes_scram(); }
  bool is_hanging() const override { return backend_->is_hanging(); }

  void stop() override {
    timer_->stop();
    backend_->stop();
  }

  void clear_cache() override {
    backend_->clear_cache();
    const std::lock_guard lock(mutex_);
    accepted_.clear();
  }

 private:
  static Fingerprint key_of(const auth::Credentials& credentials) {
    const std::string proof{static_cast<char>(credentials.proof)};
    return fingerprint_of({credentials.user, credentials.password, proof});
  }

  void remember(const Fingerprint& key, bool is_accepted) {
    const std::lock_guard lock(mutex_);
    accepted_.find_or_add(key) = is_accepted;
  }

  std::optional<bool> previous_answer(const Fingerprint& key) {
    const std::lock_guard lock(mutex_);
    const bool* answer = accepted_.find(key);
    return answer != nullptr ? std::optional(*answer) : std::nullopt;
  }

  const std::shared_ptr<auth::Backend> backend_;
  // One thread suffices, because the deadlines are in the order of the requests.
  const std::shared_ptr<WorkerPool> timer_ =
      std::make_shared<WorkerPool>("auth_timer", 1, stall_grace);
  std::mutex mutex_;
  LruMap<bool> accepted_{max_previous_answers};
};

}  // namespace

std::shared_ptr<auth::Backend> make_stall_guard(std::shared_ptr<auth::Backend> backend) {
  return std::make_shared<StallGuard>(std::move(backend));
}

}  // namespace warren::auth_backends
