// Parses the headers of prepared publishes: x-prepare-id, x-commit-id, x-rollback-id,
// x-prepare-timeout and x-prepare-discard. Pure: the channel's reactor.
// docs/internals/decisions/0017-prepared-publishes.md.
#pragma once

#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/base/result.h"
#include "broker/catalog/levels.h"
#include "broker/queue/preparation.h"

namespace warren::service {

// None for a message without such headers, and for one with a body whose x-commit-id or
// x-rollback-id cannot be a decision. Error: 406.
Result<queue::Preparation> preparation_of(const amqp::PropertyScan& properties, bool has_body,
                                          catalog::Level level);
// True if a message that is prepared at this level stays until it is decided.
bool stays_until_decided(const amqp::PropertyScan& properties, catalog::Level level);

// Appends edits that rename the id header, so that republishing the message does not prepare it
// again. REQUIRES: the message is a prepared one.
void keep_prepared(const amqp::PropertyScan& properties, std::vector<amqp::HeaderEdit>& edits);

}  // namespace warren::service
