// Gathers the input of a rebalance: the rates of the queues, and which of them may move.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/catalog/balance/balance_plan.h"
#include "broker/catalog/snapshot.h"
#include "broker/inspect/inspector.h"
#include "broker/protocols/http/balance/queue_filter.h"

namespace warren::http {

struct LoadSurvey {
  std::map<QueueId, std::uint64_t> rates;  // as in QueueLoad; without the queues that have none
  std::set<std::string> running;           // the names of the nodes that answer
};

// Reads the meters of all nodes for the last 10 to 15 seconds. Call it on the server's reactor.
boost::asio::awaitable<LoadSurvey> survey_load(inspect::Inspector& inspector);

// It selects no group. Only queues that match `filter` are movable. Pure, and slow for many queues.
catalog::balance::Situation situation_of(const catalog::Snapshot& catalog, const LoadSurvey& survey,
                                         const QueueFilter& filter);

}  // namespace warren::http
