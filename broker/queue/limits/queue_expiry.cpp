#include "broker/queue/limits/queue_expiry.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "broker/queue/dispatch/dispatch_context.h"
#include "broker/queue/filling.h"

namespace warren::queue {

void QueueExpiry::watch(const QueueRecord& record, Milliseconds slack) {
  DispatchQueue* queue = context_.queues.find(record.id);
  // Its seal may have been accepted already, so not even the end of x-expires keeps it now.
  if (is_reported(record.id)) return;
  if (!record.settings->expires_ms) {
    if (queue != nullptr) clear_deadline(*queue);
    return;
  }
  const LeaderTerm& term = context_.term;
  const Milliseconds expires(static_cast<std::int64_t>(*record.settings->expires_ms));
  const BootTime since =
      record.unused_since ? term.time_of(record.unused_since) + slack : term.now();
  PerQueue& state = context_.queues.at(record.id).expiry.edit();
  state.counted_from_ = std::max(state.counted_from_, since);
  deadlines_.set(
      record.id, state.deadline_,
      std::max(state.counted_from_ + expires, term.now() + context_.config.attach_grace));
}

void QueueExpiry::on_used(QueueId id, BootTime now) {
  const QueueRecord* record = context_.machine.find(id);
  if (!context_.term.number() || record == nullptr || record->sealed ||
      !record->settings->expires_ms)
    return;
  DispatchQueue& queue = context_.queues.at(id);
  if (queue.expiry->reported_ && queue.consumers.empty()) return;
  queue.expiry.edit().expired_ = queue.expiry.edit().reported_ = false;
  queue.expiry.edit().counted_from_ = now;
  const Milliseconds expires(static_cast<std::int64_t>(*record->settings->expires_ms));
  deadlines_.set(id, queue.expiry.edit().deadline_,
                 queue.consumers.empty() ? std::optional(now + expires) : std::nullopt);
  record_use(queue, *record);
}

void QueueExpiry::on_declared(QueueId id, BootTime now) {
  const DispatchQueue* queue = context_.queues.find(id);
  const bool counting = queue != nullptr && queue->expiry->deadline_;
  if (!counting || !context_.machine.find(id)->settings->counts_returns) on_used(id, now);
}

void QueueExpiry::record_use(DispatchQueue& queue, const QueueRecord& record) {
  if (context_.config.local) return;
  const bool unused = queue.consumers.empty() && !is_filling(*record.settings);
  const Stamp since = unused ? context_.term.stamp() : Stamp();
  const Stamp known = queue.expiry->unused_since_.value_or(record.unused_since);
  const auto interval_ms = static_cast<std::uint64_t>(context_.config.attach_grace.count());
  if (bool(since) == bool(known) && since < known.next(interval_ms)) return;
  queue.expiry.edit().unused_since_ = since;
  context_.pending.needs.uses.push_back({queue.id, since});
}

Stamp QueueExpiry::requested_use(QueueId id) const {
  const DispatchQueue* queue = context_.queues.find(id);
  if (queue == nullptr || !queue->expiry->unused_since_) return {};
  return *queue->expiry->unused_since_ ? *queue->expiry->unused_since_ : context_.term.stamp();
}

void QueueExpiry::on_arrived(QueueId id) {
  if (requested_use(id)) context_.queues.at(id).expiry.edit().unused_since_.reset();
}

bool QueueExpiry::is_reported(QueueId id) const {
  const DispatchQueue* queue = context_.queues.find(id);
  return queue != nullptr && queue->expiry->reported_;
}

void QueueExpiry::tick() {
  const BootTime now = context_.term.now();
  while (auto due = deadlines_.due(now)) {
    DispatchQueue& queue = context_.queues.at(*due);
    const bool may_be_sealed = !queue.freezers->empty();
    const QueueRecord* record = context_.machine.find(queue.id);
    if (record == nullptr || (!may_be_sealed && !record->settings->expires_ms)) {
      clear_deadline(queue);
      continue;
    }
    // The queue cannot be deleted then, so an earlier report has had no effect.
    const bool must_wait = queue.hold.expects_session() || record->aside() > 0 ||
                           queue.retries->size() > 0 ||
                           context_.machine.moves().paused().contains(queue.id);
    if (must_wait && !may_be_sealed) queue.expiry.edit().reported_ = false;
    const bool used =
        !queue.consumers.empty() || queue.admission.has_waiting() || queue.stopped() || must_wait;
    if (!used && !std::exchange(queue.expiry.edit().expired_, true))
      context_.pending.expired.push_back(queue.id);
    // Check again later, in case the queue is not deleted now.
    deadlines_.set(queue.id, queue.expiry.edit().deadline_, now + context_.config.attach_grace);
  }
}

void QueueExpiry::confirm(std::vector<QueueId>& expired) {
  std::erase_if(expired, [this](QueueId id) {
    const DispatchQueue* queue = context_.queues.find(id);
    return queue == nullptr || !queue->expiry->expired_;
  });
  for (QueueId id : expired) {
    PerQueue& state = context_.queues.find(id)->expiry.edit();
    state.expired_ = false;
    state.reported_ = true;
  }
}

void QueueExpiry::clear_deadline(DispatchQueue& queue) {
  if (!queue.expiry->deadline_) return;
  deadlines_.set(queue.id, queue.expiry.edit().deadline_, std::nullopt);
  queue.expiry.edit().reported_ = false;
}

}  // namespace warren::queue
