// The client's side of PLAIN (RFC 4616), SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628). Any thread.
#pragma once

#include <array>
#include <functional>
#include <string>
#include <string_view>

#include "broker/migration/types.h"

namespace warren::migration {

inline constexpr auto sasl_mechanisms =
    std::to_array<std::string_view>({"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"});

// Sends a message, and returns the server's answer.
using SaslRound = std::function<Outcome<std::string>(std::string)>;

// With OAUTHBEARER, the password is the token. `nonce` is random, printable and without commas.
Outcome<> sasl_login(std::string_view mechanism, const Account& account, const std::string& nonce,
                     const SaslRound& round);

}  // namespace warren::migration
