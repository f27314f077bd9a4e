// The back end that asks a web service about logins and permissions. Any thread. Source: the
// protocol of rabbitmq_auth_backend_http.
#pragma once

#include <memory>

#include "broker/auth/backend.h"
#include "broker/auth_backends/server_status.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

// Adds the status of its servers to `statuses`.
Result<std::shared_ptr<auth::Backend>> make_http_backend(const config::HttpAuthSettings& settings,
                                                         ServerStatuses& statuses);

}  // namespace warren::auth_backends
