// Connects the HTTP API to the audit log. The server's reactor.
#pragma once

#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/service/audit/actor.h"

namespace warren::http {

service::Actor actor_of(const Request& request);

// Logs a request that operates the cluster, such as closing a connection. Call it before the
// handler, which may stop the node or silence its log. Changes to definitions are logged where they
// are submitted.
void audit_operation(const Route& route, const Request& request);

}  // namespace warren::http
