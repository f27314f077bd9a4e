// The endpoints behind `warrenctl backup`. docs/internals/backup-format.md. The server's reactor.
#pragma once

#include <optional>

#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Returns the refusal, or nothing if this node can take part in a backup or a restore.
std::optional<Response> refuse_backup(const Context& context);

}  // namespace warren::http
