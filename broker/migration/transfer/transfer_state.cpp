#include "broker/migration/transfer/transfer_state.h"

#include "broker/migration/mqtt/mqtt_sessions.h"

namespace warren::migration {

std::string name_of(const Queue& queue) {
  return fmt::format("queue '{}' in vhost '{}'", queue.name, queue.vhost);
}

// RabbitMQ also returns 404 for a queue whose node is down, but with a different text.
bool is_gone(const QueueStatus& status) {
  return status.refusal == 404 && status.reason.contains("no queue");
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

std::string_view TransferState::reason_to_wait(const Queue& queue) const {
  // An auto-delete queue disappears with its last consumer.
  if (queue.stream || queue.auto_delete) return "";
  if (queue.needs_consumers()) return "its limits could drop them at the destination meanwhile";
  if (is_read_twice(queue)) return "reading them twice would reorder them (see --read-as)";
  return "";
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
  add_discrepancy(queue,
                  {fmt::format("{} messages did not move, because {}", messages, cause.reason),
                   cause.is_final});
}

void TransferState::add_unreadable_stream(const Queue& stream) {
  add_discrepancy(stream, {"the source fails with INTERNAL_ERROR when it is read"});
}

}  // namespace warren::migration
