#include "broker/queue/limits/auto_delete.h"

#include <algorithm>

#include "broker/queue/dispatch/dispatch_context.h"
#include "broker/queue/recovery/grace_periods.h"

namespace warren::queue {

void AutoDelete::watch(QueueId id) {
  const QueueRecord* record = context_.machine.find(id);
  if (record == nullptr || record->sealed || !record->settings->auto_delete) return;
  check_after(context_.config.attach_grace, id);
  const DispatchQueue* queue = context_.queues.find(id);
  const bool awaits_consumer =
      queue != nullptr && (queue->admission.has_waiting() || queue->hold.expects_session());
  watched_[id] = !awaits_consumer && context_.queues.counts(id).delayed == 0 &&
                 !context_.machine.moves().paused().contains(id);
}

// A session with a touch bit keeps the queue for its timeout anyway. Of a consumer that never had a
// message nothing is known, not even when its node dies, so that wait is limited.
void AutoDelete::watch_after_failover(const QueueRecord& record) {
  constexpr Milliseconds longest_wait{60'000};
  const auto timeout =
      record.touched.empty() ? disconnected_timeout(*record.settings) : std::nullopt;
  const Milliseconds wait = std::min(timeout.value_or(Milliseconds(0)), longest_wait);
  check_after(std::max(wait, context_.config.attach_grace), record.id);
}

void AutoDelete::check_after(Milliseconds delay, QueueId id) {
  if (watched_.try_emplace(id, false).second)
    checks_.emplace(context_.term.now() + std::max(delay, Milliseconds(1)), id);
}

void AutoDelete::tick() {
  while (!checks_.empty() && checks_.begin()->first <= context_.term.now()) {
    const QueueId id = checks_.extract(checks_.begin()).value().second;
    watched_.erase(id);
    const DispatchQueue* queue = context_.queues.find(id);
    if (context_.queues.is_gone(id) || (queue != nullptr && !queue->consumers.empty())) continue;
    // A consumer that waits to be admitted may still give up.
    if (queue == nullptr || !queue->admission.has_waiting())
      context_.pending.consumers_gone.push_back(id);
    watch(id);
  }
}

void AutoDelete::clear() {
  watched_.clear();
  checks_.clear();
}

}  // namespace warren::queue
