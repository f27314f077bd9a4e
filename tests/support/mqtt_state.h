// Reads the MQTT sessions of a replica.
#pragma once

#include "broker/protocols/mqtt/state/mqtt_part.h"
#include "broker/queue_group/queue_state.h"

namespace warren::mqtt {

// REQUIRES: the state has MQTT's part.
inline const MqttSessionTable& sessions_of(const queue_group::QueueState& state) {
  return static_cast<const MqttPart&>(*state.replicated_parts().find(mqtt_part_id)->part)
      .sessions();
}

}  // namespace warren::mqtt
