// The first byte of MQTT's commands and queries from feature level 4 on. Pure: any thread.
#pragma once

#include <cstdint>
#include <utility>

#include "broker/base/codec.h"

namespace warren::mqtt {

enum class MqttPayload : std::uint8_t {
  // fence_payloads.h
  leave = 0,
  fence = 1,
  lift = 2,
  replaced = 3,
  restore = 4,
  guarded_connect = 5,  // feature level 6
  // inventory_payloads.h
  read_inventory = 16,
  set_inventory = 17,
  adopt_inventory = 18,
  // session_queries.h
  list_sessions = 32,
  describe_session = 33,
  recent_use = 34,  // feature level 6
};

inline ByteWriter begin_mqtt_payload(MqttPayload kind) {
  ByteWriter out;
  out.u8(std::to_underlying(kind));
  return out;
}

}  // namespace warren::mqtt
