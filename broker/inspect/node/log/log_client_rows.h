// Flattens the descriptions of a node's clients into the rows about streams. The rows' `node` stays
// empty. Pure: any thread.
#pragma once

#include <span>
#include <vector>

#include "broker/inspect/log/log_state.h"
#include "broker/service/client_description.h"

namespace warren::inspect {

std::vector<LogPublisher> take_log_publishers(std::span<service::ClientDescription> clients);
std::vector<LogSubscription> take_log_subscriptions(std::span<service::ClientDescription> clients);
// The consumers of streams, of all protocols.
std::vector<LogReader> log_readers(std::span<const service::ClientDescription> clients);

// A subscription in the listing of all consumers, where its connection stands in for a channel.
Consumer consumer_row(const Connection& connection, const LogSubscription& subscription);
Consumer consumer_row(const service::ClientDescription& client,
                      const service::FetchedStream& fetched);
ConsumerActivity activity_row(const Connection& connection, const LogSubscription& subscription);

}  // namespace warren::inspect
