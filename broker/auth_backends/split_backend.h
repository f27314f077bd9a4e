// Combines a back end that checks credentials with another that gives permissions. Any thread.
#pragma once

#include <memory>

#include "broker/auth/backend.h"

namespace warren::auth_backends {

struct BackendRoles {
  std::shared_ptr<auth::Backend> authn, authz;
};

// Both must accept the user, who gets the tags of both.
std::shared_ptr<auth::Backend> make_split_backend(BackendRoles roles);

}  // namespace warren::auth_backends
