// Changes of definitions as RabbitMQ's internal events. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <vector>

#include "broker/catalog/changes.h"

namespace warren::http {

// Each has its name in "event". What went comes first, a binding before its queue; then what came,
// a queue before its bindings. No event has a password or a parameter's value, which may hold one.
std::vector<boost::json::object> definition_events(const catalog::Changes& changes);

}  // namespace warren::http
