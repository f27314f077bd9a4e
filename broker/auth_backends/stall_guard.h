// Wraps a back end that is not the last, and decides how long later back ends wait for it. Only its
// answer tells whether a login is its own, so its previous answer to the same credentials is used:
//
//   accepted   they wait for the answer or its timeout
//   refused    they wait for a short time
//   none       they wait unless the back end has just timed out
//
// The back end is always asked, and no login is accepted or refused from memory. Any thread.
#pragma once

#include <memory>

#include "broker/auth/backend.h"

namespace warren::auth_backends {

std::shared_ptr<auth::Backend> make_stall_guard(std::shared_ptr<auth::Backend> backend);

}  // namespace warren::auth_backends
