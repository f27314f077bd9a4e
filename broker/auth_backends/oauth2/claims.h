// Turns a token's claims into an identity. Pure: any thread. Source: RFC 7519 §4.1, RFC 9396, and
// the scope mapping of rabbitmq_auth_backend_oauth2.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string_view>

#include "broker/auth/identity.h"
#include "broker/base/result.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

bool has_audience(const boost::json::value& claims, std::string_view audience);

// Checks the token's times. REQUIRES: its signature, issuer and audience have been checked.
Result<auth::Identity> identity_from_claims(const boost::json::value& claims,
                                            const config::ResourceServer& server,
                                            std::uint64_t now_ms);

}  // namespace warren::auth_backends
