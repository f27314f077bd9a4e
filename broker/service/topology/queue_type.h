// The type that a declaration means, and what that type requires. Pure: any thread.
// Source: RabbitMQ's documentation of virtual hosts, "Default Queue Type".
#pragma once

#include <string>
#include <string_view>

#include "broker/amqp_codec/types.h"
#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/service/topology/declarations.h"

namespace warren::service {

// The arguments that `queue` is declared with, in a vhost whose default is its own or `fallback`.
// A queue that was declared before that default held may be declared again with or without it.
amqp::FieldTable with_default_type(const catalog::Snapshot& catalog, const std::string& vhost,
                                   const QueueDeclaration& queue, std::string_view fallback);

// Errors: 406 for a quorum queue that would not be replicated; those of an inequivalent
// declaration.
Result<void> check_quorum_declaration(const catalog::Snapshot& catalog,
                                      const catalog::DeclareQueue& command);

}  // namespace warren::service
