// BackupPause: tells whether a backup keeps renewing an internal parameter. It does not watch the
// catalog between calls, so it takes any new value for a renewal. Pure: time is an argument.
#pragma once

#include <string>

#include "broker/base/clock.h"
#include "broker/catalog/backup_parameters.h"

namespace warren::service {

class BackupPause {
 public:
  explicit BackupPause(const char* parameter) : parameter_(parameter) {}

  bool holds(const catalog::Snapshot& catalog, BootTime now) {
    const catalog::ParameterInfo* pause =
        catalog.parameters().find({"", catalog::internal_component, parameter_});
    if (pause != nullptr && pause->value != value_) {
      value_ = pause->value;
      until_ = now + duration;
    }
    return now < until_;
  }

 private:
  // A backup renews its pause every 2 s, and a renewal may take 5 s.
  static constexpr Milliseconds duration{10'000};

  const char* parameter_;
  std::string value_;
  BootTime until_{};
};

}  // namespace warren::service
