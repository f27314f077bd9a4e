// Finds the topics of a pattern subscription. A pattern has RE2's syntax, and must match a whole
// name. A long search is spread over several turns. Runs on the connection's reactor.
#pragma once

#include <string>

#include "broker/protocols/kafka/connection_context.h"
#include "broker/protocols/kafka/coordinator/consumer_coordinator.h"

namespace warren::kafka {

// Says why match_readable_topics() has last refused a pattern of this connection.
const std::string& last_pattern_problem(ConnectionContext& context);
// A ConsumerCoordinator::Matcher. `done` does not run if the connection closes first.
void match_readable_topics(ConnectionContext& context, const std::string& member_id,
                           const std::string& pattern, const OnPatternMatches& done);

}  // namespace warren::kafka
