// Prepared publishes, as their headers tell them: x-prepare-id, x-commit-id, x-rollback-id and
// x-prepare-timeout. Pure: the conversation's reactor. docs/decisions/0017-prepared-publishes.md.
#pragma once

#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/base/result.h"
#include "broker/queue/preparation.h"

namespace warren::service {

// None for a message without such headers. Error: 406.
Result<queue::Preparation> preparation_of(const amqp::PropertyScan& properties);
// Does it commit a prepared message? Where it reaches no queue, that is refused.
bool commits(const amqp::PropertyScan& properties);

// What a prepared message is kept with: its id by another name, so that who publishes it again does
// not prepare it again. Appended to `edits`. REQUIRES: it is one.
void keep_prepared(const amqp::PropertyScan& properties, std::vector<amqp::HeaderEdit>& edits);

}  // namespace warren::service
