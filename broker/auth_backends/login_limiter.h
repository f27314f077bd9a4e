// LoginLimiter: decides whether a password may be checked. For each user and address, at most
// `failures` different passwords may be wrong or pending within the window. Further passwords must
// wait for the pending ones, so parallel guesses gain nothing. Any number of logins with the same
// password count once.
//
// A password that keeps failing is checked only `failures` times per window. It does not use up the
// allowance of other passwords, so one client with an outdated password cannot lock out the others
// behind the same address.
//
// Pure: one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/auth_backends/lru_map.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

class LoginLimiter {
 public:
  // About 15 MB if each has the default number of wrong passwords.
  static constexpr std::size_t max_limited_sources = 16384;

  struct Attempt {
    Fingerprint source, password;
  };
  static Attempt attempt_of(std::string_view user, std::string_view address,
                            std::string_view password);

  explicit LoginLimiter(config::LoginLimit limit) : limit_(limit) {}

  // `wait`: ask again after the next record() for the same source, which is sure to follow.
  enum class Admission : std::uint8_t { check, wait, refuse };
  enum class Outcome : std::uint8_t {
    accepted,
    rejected,
    rejected_in_outage,  // by some back ends; it counts, but may be repeated freely
    unchecked,           // because of an outage; it does not count
  };

  // An attempt that is not admitted does not prolong the wait.
  Admission admit(const Attempt& attempt, BootTime now);
  // Follows each Admission::check.
  void record(const Attempt& attempt, Outcome outcome, BootTime now);
  std::size_t sources() const { return guesses_.size(); }

 private:
  struct Guess {
    Fingerprint password;
    BootTime checked_at;
    std::uint64_t failures = 0;
    bool is_pending = true;  // it has not been rejected yet
  };

  const config::LoginLimit limit_;
  LruMap<std::vector<Guess>> guesses_{max_limited_sources};
};

}  // namespace warren::auth_backends
