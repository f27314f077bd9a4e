// Checks a back end's TLS files at the node's start, so that a mistake does not first show as
// refused logins. The files are read again for new connections. Any thread but a reactor's.
#pragma once

#include <string_view>

#include "broker/base/result.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

// `prefix` is that of the settings, for the error.
Result<void> check_tls_files(std::string_view prefix, const config::BackendTls& settings);

}  // namespace warren::auth_backends
