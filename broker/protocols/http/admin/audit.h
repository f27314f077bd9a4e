// Connects the HTTP API to the audit log. The server's reactor.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/service/audit/actor.h"

namespace warren::http {

service::Actor actor_of(const Request& request);

// When the repeated requests of a backup or restore were last logged, by user, host and route.
using RecentOperations = std::map<std::string, std::chrono::steady_clock::time_point>;

// Logs a request that operates the cluster, such as closing a connection. Call it before the
// handler, which may stop the node or silence its log. Changes to definitions are logged where they
// are submitted.
void audit_operation(const Route& route, const Request& request, RecentOperations& recent);

}  // namespace warren::http
