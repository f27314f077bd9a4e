// The format has four varints, in the order of the fields.
#include "broker/protocols/mqtt/state/mqtt_inventory.h"

#include <cstddef>

#include "broker/routing/stable_hash.h"

namespace warren::mqtt {

void MqttInventory::add(std::string_view queue, std::string_view key) {
  ++subscriptions;
  digest += routing::stable_hash(key, routing::stable_hash(queue));
}

void MqttInventory::remove(std::string_view queue, std::string_view key) {
  --subscriptions;
  digest -= routing::stable_hash(key, routing::stable_hash(queue));
}

bool MqttInventory::is_kept_in(const MqttInventory& found) const {
  for (std::size_t qos = 0; qos < queues.size(); ++qos)
    if (queues[qos] && queues[qos] != found.queues[qos]) return false;
  if (found.subscriptions != subscriptions) return found.subscriptions > subscriptions;
  return digest == 0 || digest == found.digest;
}

std::uint64_t MqttInventory::checksum() const {
  ByteWriter out;
  encode_inventory(out, *this);
  return routing::stable_hash(out.str());
}

void encode_inventory(ByteWriter& out, const MqttInventory& inventory) {
  for (const QueueId queue : inventory.queues)
    out.varint(queue.value);
  out.varint(inventory.subscriptions);
  out.varint(inventory.digest);
}

MqttInventory decode_inventory(ByteReader& in) {
  return {{QueueId(in.varint()), QueueId(in.varint())}, in.varint(), in.varint()};
}

}  // namespace warren::mqtt
