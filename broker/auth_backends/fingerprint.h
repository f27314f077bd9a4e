// Keys for tables that must hold neither passwords nor strings whose length a client chooses.
// Any thread.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/auth/backend.h"

namespace warren::auth_backends {

using Fingerprint = std::array<std::uint8_t, 32>;

// An HMAC-SHA-256 of the list, with a key that is random for each process.
Fingerprint fingerprint_of(const std::vector<std::string_view>& parts);
// Of everything that a server may base its answer to a login on.
Fingerprint fingerprint_of_login(const auth::Credentials& credentials,
                                 const net::ConnectionInfo& connection);
// `user` identifies who makes the request.
Fingerprint fingerprint_of_request(const Fingerprint& user, const auth::AccessRequest& request);

}  // namespace warren::auth_backends
