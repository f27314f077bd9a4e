// The metrics of a queue as /api/queues shows them: message counts, rates, sizes and consumer
// capacity. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

#include "broker/inspect/listings.h"
#include "broker/protocols/http/stats.h"

namespace warren::http {

// The value of x-queue-type, or "classic". Valid as long as `queue`.
std::string_view declared_type(const inspect::Queue& queue);

// `detailed` adds the fields that plain listings omit.
void put_queue_metrics(boost::json::object& out, const inspect::Queue& queue, const Stats& stats,
                       bool detailed);

}  // namespace warren::http
