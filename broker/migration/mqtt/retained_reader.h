// Reads retained messages by subscribing to their topics, which is the only way that RabbitMQ has.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "broker/migration/types.h"
#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::migration {

// Blocks. `broker` has a vhost and the port of MQTT. With `expects_all`, the topics are known to
// have messages, and the broker may send them late. An error of `visit` ends the reading.
Outcome<> read_retained(const Uri& broker, std::span<const std::string> topics, bool expects_all,
                        const std::function<Outcome<>(const mqtt::Publish&)>& visit);

}  // namespace warren::migration
