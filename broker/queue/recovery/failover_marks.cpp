#include "broker/queue/recovery/failover_marks.h"

#include <algorithm>

#include "broker/queue/dispatch/dispatch_context.h"

namespace warren::queue {

void FailoverMarks::request_mark(DispatchQueue& queue, Ordinal below, Needs& needs) {
  LevelCursor& level = queue.level(level_of(below), context_.machine.find(queue.id));
  if (context_.config.local || below <= level.mark_asked) return;
  level.mark_asked = below;
  needs.marks.push_back({queue.id, level_of(below), below});
}

void FailoverMarks::keep_ahead(DispatchQueue& queue, const QueueRecord& record, Ordinal next,
                               Needs& needs) {
  const LevelCursor& level = queue.level(level_of(next), &record);
  const std::uint64_t stride = level.stride.messages(context_.config, context_.term.now());
  if (level.mark_asked < next.next((stride + 1) / 2)) request_mark(queue, next.next(stride), needs);
}

void FailoverMarks::on_consumer_waits(DispatchQueue& queue, const QueueRecord& record, Ordinal next,
                                      Needs& needs) {
  const LevelNumber level = level_of(next);
  MarkStride& stride = queue.level(level, &record).stride;
  // An MQTT session drops QoS 0 messages with the redelivered flag, so its stride stays small.
  if (!queue.mqtt.has_owner())
    stride.on_wait(record.messages.mark(level).committed, context_.config, context_.term.now());
  keep_ahead(queue, record, next, needs);
}

EnqueuePlan FailoverMarks::plan_enqueue(QueueId id, LevelNumber number, std::uint64_t count) {
  const DispatcherConfig& config = context_.config;
  EnqueuePlan plan;
  DispatchQueue* queue = context_.queues.find(id);
  if (config.local || queue == nullptr || queue->stopped() || context_.queues.is_gone(id))
    return plan;
  const QueueRecord* record = context_.machine.find(id);
  const Ordinal next = record == nullptr ? first_of(number) : record->messages.next(number);
  LevelCursor& level = queue->level(number, record);
  level.planned_end = std::max(level.planned_end, next).next(count);
  if (!queue->consumers.anyone_waits()) return plan;
  request_touches(*queue, plan.touches);
  if (record != nullptr && record->messages.empty()) level.cursor = std::max(level.cursor, next);
  const std::uint64_t stride = level.stride.messages(config, context_.term.now());
  const Ordinal low = level.cursor.next(stride / 2);
  if (level.mark_asked >= std::min(level.planned_end, low)) return plan;
  Needs needs;
  request_mark(*queue, level.cursor.next(stride), needs);
  if (!needs.marks.empty()) plan.mark = needs.marks.front();
  return plan;
}

FailoverMarks::TouchState& FailoverMarks::touch_state(DispatchQueue& queue, SessionId session) {
  auto [it, added] = queue.marks.touches_.edit().try_emplace(session);
  if (added)
    it->second.committed =
        context_.config.local || context_.machine.holdings().touched(session, queue.id);
  return it->second;
}

bool FailoverMarks::is_touched(DispatchQueue& queue, SessionId session) {
  return touch_state(queue, session).committed;
}

bool FailoverMarks::request_touch(DispatchQueue& queue, SessionId session,
                                  std::vector<TouchFact>& needs) {
  TouchState& state = touch_state(queue, session);
  if (!state.committed && !state.requested) {
    state.requested = true;
    needs.push_back({session, queue.id});
  }
  return state.committed;
}

void FailoverMarks::request_touches(DispatchQueue& queue, std::vector<TouchFact>& needs) {
  queue.consumers.for_each_waiting([&](ConsumerState& state) {
    if (!state.touched) request_touch(queue, state.session, needs);
  });
}

void FailoverMarks::on_touch_applied(const TouchChange& change) {
  DispatchQueue* queue = context_.queues.find(change.queue);
  if (queue == nullptr) return;
  TouchState& state = touch_state(*queue, change.session);
  state.committed = change.set;
  if (change.set) state.requested = false;
  // touch_state() can create this state again.
  if (state == TouchState{} && !context_.config.local &&
      !context_.machine.holdings().touched(change.session, change.queue))
    erase_key(queue->marks.touches_, change.session);
  if (queue->marks.touches_->empty()) queue->marks.touches_.reset();
  for (const auto& consumer : queue->consumers.all())
    if (consumer->session == change.session) consumer->touched = change.set;
  context_.queues.activate(*queue);
}

void FailoverMarks::schedule_untouch(DispatchQueue& queue, SessionId session) {
  TouchState& state = touch_state(queue, session);
  if (context_.config.local || state.untouch_scheduled) return;
  state.untouch_scheduled = true;
  untouches_.emplace_back(context_.term.now() + context_.config.untouch_after,
                          TouchFact{session, queue.id});
}

void FailoverMarks::request_lapse(DispatchQueue& queue, SessionId session, CheckoutId through) {
  TouchState& state = touch_state(queue, session);
  if (state.lapsing >= through) return;
  state.lapsing = through;
  context_.pending.needs.lapses.push_back({session, queue.id, through});
}

bool FailoverMarks::is_lapsing(DispatchQueue& queue, SessionId session, CheckoutId checkout) {
  return checkout <= touch_state(queue, session).lapsing;
}

void FailoverMarks::tick() {
  while (!untouches_.empty() && untouches_.front().first <= context_.term.now()) {
    const TouchFact touch = untouches_.front().second;
    untouches_.pop_front();
    try_untouch(touch);
  }
}

void FailoverMarks::try_untouch(const TouchFact& touch) {
  DispatchQueue* queue = context_.queues.find(touch.queue);
  const DispatchSession* session = context_.sessions.find(touch.session);
  if (queue == nullptr || session == nullptr) return;
  TouchState& state = touch_state(*queue, touch.session);
  state.untouch_scheduled = false;
  for (const auto& [number, id] : session->consumers)
    if (id == queue->id) return;
  const bool has_get = std::ranges::any_of(
      *queue->gets, [&](const DispatchQueue::Get& get) { return get.session == touch.session; });
  // Clearing the bit forgets a lapse, so the session must have been told first. The reply to its
  // attach tells it, and has certainly arrived if the stream has been up for this long.
  const bool told = session->attached &&
                    context_.term.now() - session->attached_at >= context_.config.untouch_after;
  const bool lapsed =
      context_.machine.holdings().lapsed(touch.session, touch.queue) != CheckoutId{};
  if (has_get || state.requested || (lapsed && !told) ||
      !queue->checkouts.of(touch.session).empty())
    return schedule_untouch(*queue, touch.session);
  queue->shrink_if_idle();
  if (!state.committed) return;
  state.committed = false;
  context_.pending.needs.untouches.push_back(touch);
}

}  // namespace warren::queue
