// LoginLimiter: decides whether a password may be checked. For each user and address, at most
// `failures` different passwords may be wrong or pending within the window. Pending ones count, so
// parallel guesses gain nothing, and any number of logins with the same password count once.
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

  // An attempt that is not admitted does not prolong the wait.
  bool admit(const Attempt& attempt, BootTime now);
  void record(const Attempt& attempt, bool succeeded);
  std::size_t sources() const { return guesses_.size(); }

 private:
  struct Guess {
    Fingerprint password;
    BootTime checked_at;
    std::uint64_t failures = 0;
  };

  const config::LoginLimit limit_;
  LruMap<std::vector<Guess>> guesses_{max_limited_sources};
};

}  // namespace warren::auth_backends
