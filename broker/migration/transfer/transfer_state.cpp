#include "broker/migration/transfer/transfer_state.h"

#include <algorithm>

#include "broker/migration/mqtt/mqtt_sessions.h"

namespace warren::migration {

std::string name_of(const Queue& queue) {
  return fmt::format("queue '{}' in vhost '{}'", queue.name, queue.vhost);
}

// RabbitMQ also returns 404 for a queue whose node is down, but with a different text.
bool is_gone(const QueueStatus& status) {
  return status.refusal == 404 && status.reason.contains("no queue");
}

// An auto-delete queue disappears with its last consumer, so it waits only if its messages could
// expire at the destination. An MQTT session is its own reader.
bool follows_reader(const Queue& queue) {
  return (queue.auto_delete ? queue.ttl_ms || queue.own_ttl_ms : queue.can_lose()) &&
         !queue.stream && !queue.will_key && !mqtt_client_of(queue.name);
}

bool needs_consumer(const Queue& queue) {
  return (queue.auto_delete || queue.expires) && !queue.stream && !queue.will_key &&
         !mqtt_client_of(queue.name);
}

// A client that polls would get the messages that a first read has requeued, as redelivered ones.
bool TransferState::awaits_reader(const Queue& queue) {
  const Readers& readers = row_of(queue).readers;
  return has_applications && !readers.was_at_destination &&
         (follows_reader(queue) ||
          (readers.has_polled_source && is_read_twice(queue) && !queue.session));
}

bool TransferState::must_stay(const Message& message, const Queue& queue) {
  const std::optional<std::uint64_t> ttl_ms = own_ttl_of(message);
  if (!ttl_ms) return false;
  LedgerRow& row = row_of(queue);
  row.own_ttl_ms = std::min(*ttl_ms, row.own_ttl_ms.value_or(*ttl_ms));
  // The source cannot take a saved message back.
  if (follows_reader(queue) || row.saved > 0) return false;
  Queue dated = queue;
  dated.own_ttl_ms = ttl_ms;
  return awaits_reader(dated);
}

std::uint16_t TransferState::window_of(const Queue& queue) {
  constexpr std::uint64_t bytes_per_place = 16u << 10;
  const QueueState& state = of(queue);
  const std::uint64_t bytes = std::max({bytes_per_place, state.listed_bytes, state.recent_bytes});
  return static_cast<std::uint16_t>(
      std::max<std::uint64_t>(options.window * bytes_per_place / bytes, 1));
}

bool TransferState::has_links() const {
  return options.from_rabbitmq_4 && options.reading != Reading::amqp091;
}

bool TransferState::uses_link(const Queue& queue) const {
  return has_links() && !queue.auto_delete && !queue.will_key;
}

bool TransferState::is_read_twice(const Queue& queue) const {
  return uses_link(queue) && !queue.stream && options.reading == Reading::all_protocols;
}

bool TransferState::is_read_over_mqtt(const Queue& queue) const {
  return queue.session && queue.session->is_mqtt5 && options.reading == Reading::all_protocols;
}

// Two reads would reorder the messages for those consumers.
bool TransferState::awaits_consumers(const Queue& queue) const {
  return !queue.stream && !queue.auto_delete && (queue.can_lose() || is_read_twice(queue));
}

void TransferState::skip_queue(const Queue& queue, const std::string& reason) {
  of(queue).failed = true;
  row_of(queue).is_verified = false;
  result.discrepancies.erase({queue.vhost, queue.name});
  result.failures.push_back(fmt::format("{}: {}", name_of(queue), reason));
}

void TransferState::add_discrepancy(const Queue& queue, Discrepancy found) {
  result.discrepancies.insert_or_assign({queue.vhost, queue.name}, std::move(found));
}

void TransferState::add_left_behind(const Queue& queue, std::uint64_t messages,
                                    const Discrepancy& cause) {
  add_discrepancy(queue, {fmt::format("{} did not move, because {}", quantity(messages, "message"),
                                      cause.reason),
                          cause.is_final});
}

void TransferState::add_unreadable_stream(const Queue& stream) {
  add_discrepancy(stream, {"the source fails with INTERNAL_ERROR when it is read"});
}

}  // namespace warren::migration
