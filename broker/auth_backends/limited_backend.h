// Puts a LoginLimiter in front of a list of back ends, and queues the logins that must wait for
// others of the same user and address. Any thread.
#pragma once

#include <memory>
#include <vector>

#include "broker/auth/backend.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::auth_backends {

// The back ends are tried in order.
std::shared_ptr<auth::Backend> make_limited_backend(
    std::vector<std::shared_ptr<auth::Backend>> backends, config::LoginLimit limit);

}  // namespace warren::auth_backends
