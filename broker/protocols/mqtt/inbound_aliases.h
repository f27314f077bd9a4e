// InboundAliases: the topic aliases that a client has defined on one connection. Pure: any thread,
// one at a time. Source: MQTT 5.0 §3.3.2.3.4.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::mqtt {

class InboundAliases {
 public:
  explicit InboundAliases(std::uint16_t maximum) : maximum_(maximum) {}

  // Records the packet's alias, or fills in its topic, which is then valid until the next call.
  Decoded<void> resolve(Publish& publish);

 private:
  std::map<std::uint16_t, std::string> topics_;
  std::size_t topic_bytes_ = 0;
  const std::uint16_t maximum_;
};

}  // namespace warren::mqtt
