// Chooses protocol versions and cipher suites. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"
#include "broker/config/tls_settings.h"
#include "broker/tls/session_info.h"

struct ssl_ctx_st;
struct ssl_st;

namespace warren::tls {

// OpenSSL's name for a suite that is named as in OpenSSL, in the RFCs or by an Erlang tuple. Empty
// if OpenSSL lacks the suite, or if it has no encryption or no authentication.
std::string cipher_named(std::string_view name);

// Fails if the options leave no suite for any version.
Result<void> set_algorithms(ssl_ctx_st& context, const config::TlsOptions& options);

// Fills in the protocol, key exchange, cipher and hash. REQUIRES: the handshake is complete.
SessionInfo negotiated_algorithms(const ssl_st& ssl);

}  // namespace warren::tls
