// ServerStatus: whether the server of a back end answers, for the log, the metrics and the
// diagnosis. It sends no requests of its own. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/clock.h"

namespace warren::auth_backends {

class ServerStatus {
 public:
  struct Outage {
    BootTime duration{};
    std::string problem;  // of the latest request
  };

  // `backend` is the name that auth_backends.N has for it.
  explicit ServerStatus(std::string backend) : backend_(std::move(backend)) {}

  void record_answer();
  void record_failure(std::string problem, BootTime now);

  const std::string& backend() const { return backend_; }
  // Set if the latest request has failed, less than a minute ago.
  std::optional<Outage> outage(BootTime now) const;
  std::uint64_t failures() const;

 private:
  bool is_failing(BootTime now) const;

  const std::string backend_;
  mutable std::mutex mutex_;
  std::optional<BootTime> failing_since_;
  BootTime failed_at_{}, next_warning_at_{};
  std::string problem_;
  std::uint64_t failures_ = 0;
  bool has_warned_ = false;  // since the last answer
};

using ServerStatuses = std::vector<std::shared_ptr<ServerStatus>>;

}  // namespace warren::auth_backends
