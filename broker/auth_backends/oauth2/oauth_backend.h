// The back end that takes a JSON Web Token as the password, and ignores the user name. The token's
// audience selects a resource server, and with it the provider whose keys must verify the token.
// Any thread.
#pragma once

#include <memory>

#include "broker/auth/backend.h"
#include "broker/auth_backends/server_status.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

// REQUIRES: config::check_auth_settings() has accepted the settings.
// Adds the status of its servers to `statuses`.
Result<std::shared_ptr<auth::Backend>> make_oauth_backend(const config::OauthSettings& settings,
                                                          ServerStatuses& statuses);

}  // namespace warren::auth_backends
