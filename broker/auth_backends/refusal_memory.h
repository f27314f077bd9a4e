// Wraps a back end that asks a server, and remembers its recent refusals. Connections keep their
// grants while the server is unavailable. If its latest answer about a permission or about the
// connection's credentials was a refusal, to any client of this node, the check is refused instead.
// The server is always asked, and nothing is granted from memory. Any thread.
#pragma once

#include <memory>

#include "broker/auth/backend.h"

namespace warren::auth_backends {

// REQUIRES: the identities of `backend` have an authorizer.
std::shared_ptr<auth::Backend> make_refusal_memory(std::shared_ptr<auth::Backend> backend);

}  // namespace warren::auth_backends
