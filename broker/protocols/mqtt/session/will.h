// The stored form of an MQTT will, and its routing. Pure: any thread.
//
//   version (1)
//   exchange, routing key, AMQP 0-9-1 properties, MQTT slice, body    each after its length
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/catalog/snapshot.h"
#include "broker/protocols/mqtt/state/work_due.h"
#include "broker/service/interceptor.h"
#include "broker/service/message.h"
#include "broker/service/transactions/commit_result.h"

namespace warren::mqtt {

using DueWill = MqttWorkDue::Will;

// The caller checks the client's permissions. REQUIRES: the message has an MQTT slice.
std::string encode_will(const service::Message& message);

// Returns the will's publishes, whose expiry starts at `now_ms`. There are none if it is unroutable
// or malformed. Returns nothing if the vhost's retained store must be declared first.
std::optional<service::GroupCommands> route_will(const DueWill& will,
                                                 const catalog::Snapshot& catalog, NodeId self,
                                                 std::uint64_t now_ms,
                                                 service::Interceptor* interceptor = nullptr);

}  // namespace warren::mqtt
