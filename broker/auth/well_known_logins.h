// The administrators that RabbitMQ and Bitnami's image create by default, whose passwords everybody
// knows. Pure: any thread.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "broker/auth/password.h"

namespace warren::auth {

struct WellKnownLogin {
  std::string_view user, password;
};
inline constexpr std::array well_known_logins{WellKnownLogin{"guest", "guest"},
                                              WellKnownLogin{"user", "bitnami"}};

// An empty `algorithm` is not known, so all are tried.
inline bool is_well_known_login(std::string_view user, std::string_view hash,
                                std::string_view algorithm) {
  const auto* login = std::ranges::find(well_known_logins, user, &WellKnownLogin::user);
  const auto matches = [&](std::string_view one) {
    return (algorithm.empty() || algorithm == one) && verify_password(login->password, hash, one);
  };
  return login != well_known_logins.end() &&
         std::ranges::any_of(std::array{sha256_algorithm, sha512_algorithm, md5_algorithm},
                             matches);
}

}  // namespace warren::auth
