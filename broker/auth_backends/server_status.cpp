#include "broker/auth_backends/server_status.h"

#include "broker/runtime/log.h"

namespace warren::auth_backends {

namespace {

// An older failure says little about the server.
constexpr std::chrono::minutes failure_lifetime{1};
constexpr std::chrono::seconds outage_warning_interval{30};

}  // namespace

void ServerStatus::record_answer() {
  const std::lock_guard lock(mutex_);
  failing_since_.reset();
  if (std::exchange(has_warned_, false))
    runtime::log_info("the authentication back end {} is available again", backend_);
}

void ServerStatus::record_failure(std::string problem, BootTime now) {
  const std::lock_guard lock(mutex_);
  if (!is_failing(now)) failing_since_ = now;
  failed_at_ = now;
  problem_ = std::move(problem);
  ++failures_;
  if (now < next_warning_at_) return;
  next_warning_at_ = now + outage_warning_interval;
  has_warned_ = true;
  runtime::log_warning("the authentication back end {} is unavailable: {}", backend_, problem_);
}

bool ServerStatus::is_failing(BootTime now) const {
  return failing_since_ && now - failed_at_ < failure_lifetime;
}

std::optional<ServerStatus::Outage> ServerStatus::outage(BootTime now) const {
  const std::lock_guard lock(mutex_);
  if (!is_failing(now)) return std::nullopt;
  return Outage{now > *failing_since_ ? now - *failing_since_ : BootTime(), problem_};
}

std::uint64_t ServerStatus::failures() const {
  const std::lock_guard lock(mutex_);
  return failures_;
}

}  // namespace warren::auth_backends
