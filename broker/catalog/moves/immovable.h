// The kinds of queue that cannot move to another group. Pure.
#pragma once

#include <string_view>

#include "broker/catalog/arguments.h"
#include "broker/catalog/definitions.h"
#include "broker/catalog/mqtt/mqtt_bindings.h"

namespace warren::catalog {

// Empty if a queue of this kind can move. An affinity that it shares can still prevent the move.
inline std::string_view why_immovable(const QueueInfo& queue) {
  if (is_local(queue.group)) return "it is transient, and so is in no Raft group";
  if (is_stream(queue.arguments)) return "it is a stream";
  if (is_mqtt_session_queue(queue.name)) return "it belongs to an MQTT session";
  return {};
}

}  // namespace warren::catalog
