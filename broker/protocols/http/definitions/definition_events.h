// Reports changes to definitions as RabbitMQ's internal events. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <vector>

#include "broker/catalog/changes.h"
#include "broker/service/stats/event_log.h"

namespace warren::http {

// The member "event" holds the event's name. Deletions come first (a binding before its queue),
// then creations (a queue before its bindings). No event contains a password, or a parameter's
// value, which may include one.
std::vector<boost::json::object> definition_events(const catalog::Changes& changes);

// Any other event in the same form.
boost::json::object event_json(const service::Event& event);

}  // namespace warren::http
