#include "broker/queue/limits/queue_limits.h"

#include <utility>

#include "broker/queue/dispatch/dispatch_context.h"
#include "broker/queue/filling.h"
#include "broker/queue/limits/max_length.h"

namespace warren::queue {

namespace {

void mark_offered(DispatchQueue& queue, const QueueRecord& record) {
  record.messages.for_each_level([&](LevelNumber number, const Level& level) {
    queue.level(number, &record).offered = level.next;
  });
}

}  // namespace

QueueLimits::QueueLimits(DispatchContext& context)
    : context_(context), drops_(context.term), ttl_(context, drops_), expiry_(context) {}

void QueueLimits::watch(const QueueRecord& record, Milliseconds slack) {
  expiry_.watch(record, slack);
  if (!limits_messages(record) && !record.settings->expires_ms) return;
  DispatchQueue& queue = context_.queues.at(record.id);
  mark_offered(queue, record);
  request_check(queue);
}

void QueueLimits::request_check(DispatchQueue& queue) {
  if (!std::exchange(queue.limits.check_requested_, true)) to_check_.push_back(queue.id);
}

void QueueLimits::check_before_request(DispatchQueue& queue) {
  const QueueRecord* record = context_.machine.find(queue.id);
  if (!queue.limits.check_requested_ || queue.stopped() || queue.waited_for() || record == nullptr)
    return;
  drops_.renew_budget();
  check(queue, *record, context_.pending.needs);
}

void QueueLimits::check(DispatchQueue& queue, const QueueRecord& record, Needs& needs) {
  mark_offered(queue, record);
  drop_over_max_length(context_, drops_, queue, record, needs);
  ttl_.drop_expired(queue, record, needs);
}

void QueueLimits::on_created(QueueId id) {
  const QueueRecord* record = context_.machine.find(id);
  if (record == nullptr) return;
  watch(*record);
  if (record->settings->expires_ms) expiry_.record_use(context_.queues.at(id), *record);
}

// A queue that gets x-expires from a policy counts as unused from now on.
void QueueLimits::on_configured(QueueId id) {
  const QueueRecord* record = context_.machine.find(id);
  if (record == nullptr || record->sealed) return;
  watch(*record);
  if (!record->unused_since || is_filling(*record->settings))
    expiry_.on_used(id, context_.term.now());
}

void QueueLimits::on_removed(DispatchQueue& queue) {
  ttl_.clear_deadline(queue);
  expiry_.clear_deadline(queue);
  drops_.on_removed(queue);
}

void QueueLimits::end_apply() {
  if (drops_.in_flight() <= MessageDrops::max_in_flight / 2) resume_throttled();
}

void QueueLimits::begin_poll(Poll& out) {
  expiry_.confirm(out.expired);
  drops_.renew_budget();
}

void QueueLimits::end_poll(Poll& out) {
  for (QueueId id : std::exchange(to_check_, {})) {
    DispatchQueue* queue = context_.queues.find(id);
    const QueueRecord* record = context_.machine.find(id);
    if (queue == nullptr) continue;
    queue->limits.check_requested_ = false;
    if (record == nullptr || record->sealed || !queue->may_drop()) continue;
    if (queue->active) {
      request_check(*queue);
      continue;
    }
    // A consumer waits for a mark or for throttled drops. Serving it requests another check.
    if (queue->waited_for() && queue->hold.may_deliver() && !record->settings->is_paused() &&
        context_.queues.counts(id).ready > 0 && !is_all_held_back(*queue, *record))
      continue;
    check(*queue, *record, out.needs);
  }
  if (drops_.in_flight() < MessageDrops::max_in_flight) resume_throttled();
}

void QueueLimits::resume_throttled() {
  for (QueueId id : drops_.take_throttled())
    if (DispatchQueue* queue = context_.queues.find(id)) {
      context_.queues.activate(*queue);
      request_check(*queue);
    }
}

void QueueLimits::tick() {
  while (DispatchQueue* queue = ttl_.take_due())
    request_check(*queue);
  expiry_.tick();
}

void QueueLimits::clear() {
  drops_.clear();
  ttl_.clear();
  expiry_.clear();
  to_check_.clear();
}

}  // namespace warren::queue
