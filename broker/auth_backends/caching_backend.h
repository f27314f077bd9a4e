// Caches the logins and decisions of a back end that asks a server, but never its outages. Any
// thread.
#pragma once

#include <memory>

#include "broker/auth/backend.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

// REQUIRES: the identities of `backend` have an authorizer, and do not expire.
std::shared_ptr<auth::Backend> make_caching_backend(std::shared_ptr<auth::Backend> backend,
                                                    const config::AuthCacheSettings& settings);

}  // namespace warren::auth_backends
