// A back end's TLS settings. Any thread but a reactor's.
#pragma once

#include <string_view>

#include "broker/base/result.h"
#include "broker/config/auth/auth_settings.h"
#include "broker/tls/client_options.h"

namespace warren::auth_backends {

tls::ClientOptions client_options_of(const config::BackendTls& settings);

// Called at the node's start, so that a mistake does not first show as refused logins. `prefix` is
// that of the settings, for the error. Changed files are read again for new connections.
Result<void> check_backend_tls(std::string_view prefix, const config::BackendTls& settings);

}  // namespace warren::auth_backends
