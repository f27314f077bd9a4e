#include "broker/queue/limits/retry_delays.h"

#include "broker/queue/dispatch/dispatch_context.h"

namespace warren::queue {

bool RetryDelays::delay_retry(DispatchQueue& queue, const QueueRecord& record, Ordinal ordinal) {
  if (record.retries->empty()) return false;
  auto retry = record.retries->find(ordinal);
  if (retry == record.retries->end() || retry->second <= context_.term.stamp()) return false;
  const std::uint32_t size = record.messages.find(ordinal)->size;
  PerQueue& retries = queue.retries.edit();
  retries.messages_[ordinal] = {retry->second, size};
  retries.bytes_ += size;
  retries.by_due_.insert({retry->second, ordinal});
  update_deadline(queue);
  return true;
}

void RetryDelays::restore(const QueueRecord& record) {
  for (const auto& [ordinal, due] : *record.retries)
    delay_retry(context_.queues.at(record.id), record, ordinal);
}

void RetryDelays::cancel(DispatchQueue& queue, Ordinal ordinal) {
  if (!queue.retries->contains(ordinal)) return;
  PerQueue& retries = queue.retries.edit();
  auto it = retries.messages_.find(ordinal);
  retries.by_due_.erase({it->second.due, ordinal});
  retries.bytes_ -= it->second.size;
  retries.messages_.erase(it);
  update_deadline(queue);
}

void RetryDelays::end_wait(DispatchQueue& queue, Ordinal ordinal) {
  if (!queue.retries->contains(ordinal)) return;
  cancel(queue, ordinal);
  queue.came_back(ordinal, true, context_.config);
  context_.queues.activate(queue);
  limits_.request_check(queue);
}

void RetryDelays::on_removed(DispatchQueue& queue) {
  if (queue.retries->deadline_)
    deadlines_.set(queue.id, queue.retries.edit().deadline_, std::nullopt);
}

void RetryDelays::update_deadline(DispatchQueue& queue) {
  PerQueue& retries = queue.retries.edit();
  std::optional<BootTime> first;
  if (!retries.by_due_.empty()) first = context_.term.time_of(retries.by_due_.begin()->first);
  deadlines_.set(queue.id, retries.deadline_, first);
}

void RetryDelays::tick() {
  while (auto due = deadlines_.due(context_.term.now())) {
    DispatchQueue& queue = context_.queues.at(*due);
    end_wait(queue, queue.retries->by_due_.begin()->second);
  }
}

}  // namespace warren::queue
