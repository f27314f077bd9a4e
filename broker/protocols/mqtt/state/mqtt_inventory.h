// MqttInventory: a summary of the queues and subscriptions that an MQTT session has in the catalog.
// The session's record keeps one, which shows at the next connect whether anything was removed.
// Needs feature level 4. Pure value: any thread. docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "broker/base/codec.h"
#include "broker/base/ids.h"

namespace warren::mqtt {

struct MqttInventory {
  std::array<QueueId, 2> queues{};  // for QoS 0 and 1; none if there is no such queue
  std::uint64_t subscriptions = 0;
  std::uint64_t digest = 0;  // the sum of their hashes; 0 while they are changing

  // A subscription is identified by its queue and its binding key.
  void add(std::string_view queue, std::string_view key);
  void remove(std::string_view queue, std::string_view key);
  // `found` may have more: a SUBSCRIBE is recorded only after its commit.
  bool is_kept_in(const MqttInventory& found) const;
  std::uint64_t checksum() const;
  bool operator==(const MqttInventory&) const = default;
};

void encode_inventory(ByteWriter& out, const MqttInventory& inventory);
MqttInventory decode_inventory(ByteReader& in);

}  // namespace warren::mqtt
