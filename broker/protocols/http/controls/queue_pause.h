// The routes that pause and resume a queue's deliveries, and the pause in a backup's definitions.
#pragma once

#include <boost/json/object.hpp>

#include "broker/protocols/http/routes.h"

namespace warren::http {

// Only a backup's definitions have this member of a queue.
inline constexpr char saved_pause_member[] = "warren_pause";
boost::json::object saved_pause_json(const catalog::QueuePause& pause);
// Pauses the request's queue with the user and the time that its body has in that member.
Handler restore_pause;

}  // namespace warren::http
