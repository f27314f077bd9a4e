// The back end that checks a password with an LDAP bind, and permissions with queries. Any thread.
// Source: the behaviour of rabbitmq_auth_backend_ldap.
#pragma once

#include <memory>

#include "broker/auth/backend.h"
#include "broker/auth_backends/server_status.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

// REQUIRES: config::load() has accepted the settings.
// Adds the status of its servers to `statuses`.
Result<std::shared_ptr<auth::Backend>> make_ldap_backend(const config::LdapSettings& settings,
                                                         ServerStatuses& statuses);

}  // namespace warren::auth_backends
