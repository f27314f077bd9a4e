// MqttQueuePairs: the MQTT sessions that have both a QoS 0 and a QoS 1 queue. A message that
// matches subscriptions of both is routed only to the second. Derived from the queues and not
// stored. A persistent value: copies share. docs/internals/decisions/0030-mqtt-subscriptions.md.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/catalog/definitions.h"
#include "broker/routing/hash.h"
#include "broker/routing/persistent_map.h"

namespace warren::catalog {

struct Tables;

class MqttQueuePairs {
 public:
  // Both look for the session's other queue in `tables`, and ignore a queue of another kind.
  void add(const QueueInfo& queue, const Tables& tables);
  void remove(const QueueInfo& queue, const Tables& tables);

  bool empty() const { return pairs_.empty(); }
  // Erases each QoS 0 queue whose QoS 1 queue is listed too. REQUIRES: strictly ascending order.
  void erase_qos0_duplicates(std::vector<QueueId>& queues) const;

 private:
  struct Pair {
    QueueId qos0, qos1;
  };
  struct ByQos0 {
    using Key = QueueId;
    static Key key(const Pair& pair) { return pair.qos0; }
    static std::uint64_t hash(const Key& key) { return routing::hash_mix(key.value, 0); }
  };

  routing::PersistentMap<Pair, ByQos0> pairs_;
};

}  // namespace warren::catalog
