#include "broker/catalog/mqtt/mqtt_queue_pairs.h"

#include <algorithm>
#include <string>

#include "broker/catalog/tables.h"

namespace warren::catalog {

namespace {

const QueueInfo* other_session_queue(const QueueInfo& queue, const Tables& tables) {
  if (!is_mqtt_session_queue(queue.name)) return nullptr;
  std::string name = queue.name;
  name.back() = name.back() == '0' ? '1' : '0';
  return tables.queues.find({queue.vhost, name});
}

}  // namespace

void MqttQueuePairs::add(const QueueInfo& queue, const Tables& tables) {
  const QueueInfo* other = other_session_queue(queue, tables);
  if (other == nullptr) return;
  // A replaced connection's queue must not take the messages of its successor.
  if (queue.exclusive && other->exclusive &&
      !other->owned_by(queue.node, queue.incarnation, queue.owner))
    return;
  pairs_.put(queue.name.ends_with('0') ? Pair{queue.id, other->id} : Pair{other->id, queue.id});
}

void MqttQueuePairs::remove(const QueueInfo& queue, const Tables& tables) {
  if (const QueueInfo* other = other_session_queue(queue, tables))
    pairs_.erase(queue.name.ends_with('0') ? queue.id : other->id);
}

// A duplicate is first overwritten with its predecessor, which keeps the list searchable.
void MqttQueuePairs::erase_qos0_duplicates(std::vector<QueueId>& queues) const {
  QueueId previous;
  for (QueueId& queue : queues) {
    const Pair* pair = pairs_.find(queue);
    if (pair != nullptr && std::binary_search(queues.begin(), queues.end(), pair->qos1))
      queue = previous;
    previous = queue;
  }
  queues.erase(std::unique(queues.begin(), queues.end()), queues.end());
  std::erase(queues, QueueId());
}

}  // namespace warren::catalog
