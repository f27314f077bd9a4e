// The management node at /management, through which AMQP 1.0 clients declare, inspect and delete
// queues, exchanges and bindings, and renew their tokens. It uses service::Topology, so permissions
// and the audit log apply as in 0-9-1. Owned by its link; lives on that link's reactor.
#pragma once

#include <memory>

#include "broker/protocols/amqp10/request_handler.h"

namespace warren::amqp10 {

std::unique_ptr<RequestHandler> make_management_node(const RequestHandler::Context& context);

}  // namespace warren::amqp10
