#include "broker/queue/recovery/failover_hold.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "broker/queue/deadlines.h"
#include "broker/queue/dispatch/dispatch_context.h"

namespace warren::queue {

namespace {

// Sessions of healthy nodes get this share of the grace period to attach before anything is
// delivered, so that the first of them does not get everything.
constexpr int attach_share = 8;

// A successor must not start while the previous active consumer may still be working.
bool has_one_consumer_at_a_time(const QueueRecord& record) {
  return record.settings->single_active || record.stream;
}

// An earlier leader has certainly handed out the messages of the level below this.
Ordinal end_of_delivered(const QueueRecord& record, LevelNumber level) {
  const auto known = record.delivered->find(level);
  if (known == record.delivered->end()) return first_of(level);
  return std::min(known->second, record.messages.mark(level).redelivered_below);
}

// Calls visit(const Message&) for the messages from `from` below `end`, until it returns false.
template <typename Visit>
bool visit_between(const QueueRecord& record, Ordinal from, Ordinal end, Visit visit) {
  constexpr std::size_t step = 128;
  for (std::vector<Message> window; from < end; window.clear()) {
    record.messages.read(from, step, window);
    if (window.empty()) break;
    for (const Message& message : window)
      if (message.ordinal < end && !visit(message)) return false;
    from = window.back().ordinal.next();
  }
  return true;
}

}  // namespace

bool FailoverHold::PerQueue::unreserve(Ordinal ordinal) {
  if (state_->reserved.empty()) return false;
  const auto message = state_.edit().reserved.extract(ordinal);
  if (message) state_.edit().reserved_bytes -= message.mapped();
  return !message.empty();
}

FailoverHold::FailoverHold(DispatchContext& context, TouchBits& touches,
                           ConsumerAdmission& admission)
    : context_(context),
      touches_(touches),
      admission_(admission),
      holds_(context.config.attach_grace),
      timeouts_(context.config.attach_grace) {}

void FailoverHold::begin_term() {
  if (context_.config.local) return;
  context_.machine.holdings().for_each_touch([&](SessionId session, QueueId id) {
    if (!context_.queues.is_gone(id)) await(session, *context_.machine.find(id));
  });
  const BootTime now = context_.term.now();
  earlier_leases_end_ = now + context_.config.attach_grace;
  admit_from_ = earlier_leases_end_;
  deliver_from_ = now + context_.config.attach_grace / attach_share;
  for (const auto& [id, sessions] : context_.machine.moves().unclaimed())
    follow_claims(id);
}

// An attach does not end this hold: the node may not have taken over its consumers yet.
void FailoverHold::follow_claims(QueueId id) {
  const bool awaits = context_.machine.moves().unclaimed().contains(id);
  DispatchQueue* queue = awaits ? &context_.queues.at(id) : context_.queues.find(id);
  if (queue == nullptr || std::exchange(queue->hold.awaits_claims_, awaits) == awaits) return;
  if (!awaits) {
    claims_due_.erase(id);
    return update(*queue);
  }
  const auto timeout = disconnected_timeout(*context_.machine.find(id)->settings);
  queues_.insert(id);
  claims_due_[id] = context_.term.now() +
                    std::max(context_.config.attach_grace, timeout.value_or(Milliseconds(0)));
}

void FailoverHold::lapse_unclaimed(BootTime now) {
  std::erase_if(claims_due_, [&](const auto& item) {
    const auto& [id, due] = item;
    const auto unclaimed = context_.machine.moves().unclaimed().find(id);
    if (unclaimed == context_.machine.moves().unclaimed().end()) return true;
    if (due > now) return false;
    for (SessionId session : unclaimed->second)
      touches_.request_lapse(context_.queues.at(id), session, {context_.term.number(), 0});
    return true;
  });
}

void FailoverHold::await(SessionId session, const QueueRecord& record) {
  const BootTime now = context_.term.now();
  const auto timeout = disconnected_timeout(*record.settings);
  PerQueue::State& state = context_.queues.at(record.id).hold.state_.edit();
  queues_.insert(record.id);
  sessions_.insert(session);
  state.awaited.insert(session);
  if (timeout) holds_.start(session, record.id, timeout, now);
  if (timeout && has_one_consumer_at_a_time(record)) return;
  holds_.start(session, record.id, std::nullopt, now);
  if (!timeout) return;
  state.within_timeout.insert(session);
  state.is_exclusive = record.has_exclusive_consumer;
  timeouts_.start(session, record.id, timeout, now);
}

void FailoverHold::on_absences(const Absences& absences) {
  holds_.on_absences(absences.nodes);
  timeouts_.on_absences(absences.nodes);
  earlier_leases_end_ = std::min(earlier_leases_end_, absences.earlier_leases_end.value_or(never));
}

void FailoverHold::on_attached(SessionId session) {
  if (sessions_.erase(session) == 0) return;
  holds_.cancel(session);
  timeouts_.cancel(session);
  for (QueueId id : std::vector(queues_.begin(), queues_.end())) {
    DispatchQueue& queue = context_.queues.at(id);
    PerQueue::State& state = queue.hold.state_.edit();
    if (state.awaited.erase(session) + state.within_timeout.erase(session) > 0) update(queue);
  }
}

// An ended session claims nothing.
void FailoverHold::on_ended(SessionId ended) {
  for (SessionId session : std::vector(sessions_.begin(), sessions_.end()))
    if (session.node == ended.node && session <= ended) on_attached(session);
}

void FailoverHold::on_lapse_applied(DispatchQueue& queue, SessionId session) {
  if (queue.hold.is_on() && queue.hold.state_.edit().awaited.erase(session) > 0) update(queue);
}

void FailoverHold::end_timeouts(DispatchQueue& queue) {
  if (queue.hold.state_->within_timeout.empty()) return;
  queue.hold.state_.edit().within_timeout.clear();
  update(queue);
}

// True if later messages may be delivered before those that the missing sessions may hold: no
// unclaimed message can be one that was never delivered. A consumer with a fencing epoch needs even
// its redeliveries in order.
bool FailoverHold::may_overtake(const DispatchQueue& queue, const QueueRecord& record) const {
  bool may = !deliver_from_ && !has_one_consumer_at_a_time(record) && !queue.takeover.has_owner();
  const auto is_known = [&](const Message& message) {
    return queue.checkouts.find(message.id) != nullptr ||
           queue.seen_ahead->contains(message.ordinal) || queue.retries->contains(message.ordinal);
  };
  record.messages.for_each_level([&](LevelNumber number, const Level& level) {
    may = may && visit_between(record, end_of_delivered(record, number),
                               level.mark.redelivered_below, is_known);
  });
  return may;
}

void FailoverHold::reserve_delivered(DispatchQueue& queue, const QueueRecord& record) {
  PerQueue::State& state = queue.hold.state_.edit();
  state.delivers = true;
  for (const auto& [number, delivered] : *record.delivered)
    reserve_below(queue, record, end_of_delivered(record, number));
  for (const Ordinal ordinal : *record.picked) {
    const auto message = record.messages.find(ordinal);
    if (!message || queue.passed(ordinal) || queue.is_unavailable(*message) ||
        queue.seen_ahead->contains(ordinal))
      continue;
    state.reserved.emplace(ordinal, message->size);
    state.reserved_bytes += message->size;
  }
}

void FailoverHold::reserve_below(DispatchQueue& queue, const QueueRecord& record, Ordinal end) {
  PerQueue::State& state = queue.hold.state_.edit();
  LevelCursor& level = queue.level(level_of(end), &record);
  visit_between(record, level.cursor, end, [&](const Message& message) {
    const bool is_first_of_key = join_key_line(queue, record, message.ordinal);
    if (queue.checkouts.find(message.id) != nullptr) {
      queue.checkouts.pass(message.id);
    } else if (erase_key(queue.seen_ahead, message.ordinal)) {
      queue.returned.edit()[message.ordinal] = true;
    } else if (is_first_of_key && !queue.retries->contains(message.ordinal)) {
      state.reserved.emplace(message.ordinal, message.size);
      state.reserved_bytes += message.size;
    }
    return true;
  });
  level.cursor = std::max(level.cursor, end);
}

// Lets the queue do whatever the missing sessions allow by now.
void FailoverHold::update(DispatchQueue& queue) {
  PerQueue::State& state = queue.hold.state_.edit();
  const QueueRecord* record = context_.machine.find(queue.id);
  if (queue.takeover.has_owner() || record == nullptr) state.within_timeout.clear();
  if (!queue.hold.expects_session()) {
    for (const auto& [ordinal, size] : std::exchange(state.reserved, {}))
      queue.came_back(ordinal, true, context_.config);
    queue.hold.state_.reset();
    queues_.erase(queue.id);
  } else if (record != nullptr && !state.delivers && !queue.hold.awaits_claims_ &&
             (!queue.hold.is_on() || may_overtake(queue, *record))) {
    reserve_delivered(queue, *record);
  } else if (record != nullptr && !admit_from_ && !state.drops && !queue.hold.awaits_claims_ &&
             record->settings->single_active && !record->stream) {
    // The hold lasts for the queue's timeout, so its limits must apply to all other messages.
    state.drops = true;
    record->messages.for_each_level([&](LevelNumber, const Level& level) {
      reserve_below(queue, *record, level.mark.redelivered_below);
    });
  }
  if (queue.hold.is_on()) queue.hold.state_.edit().admits = !admit_from_;
  admission_.resume(queue);
}

void FailoverHold::update_all() {
  for (QueueId id : std::vector(queues_.begin(), queues_.end()))
    update(context_.queues.at(id));
}

std::optional<BootTime> FailoverHold::next_deadline() const {
  if (!waits()) return std::nullopt;
  auto hold_ends = holds_.next_end();
  if (hold_ends) hold_ends = std::max(*hold_ends, earlier_leases_end_);
  for (const auto& [id, due] : claims_due_)
    hold_ends = earliest_of({hold_ends, due});
  return earliest_of({hold_ends, timeouts_.next_end(), deliver_from_, admit_from_});
}

void FailoverHold::tick() {
  if (!waits()) return;
  const BootTime now = context_.term.now();
  for (std::optional<BootTime>* time : {&deliver_from_, &admit_from_})
    if (*time && **time <= now) {
      time->reset();
      update_all();
    }
  for (const auto& [session, id] : timeouts_.take_ended(now))
    if (queues_.contains(id)) {
      context_.queues.at(id).hold.state_.edit().within_timeout.erase(session);
      update(context_.queues.at(id));
    }
  lapse_unclaimed(now);
  if (now < earlier_leases_end_) return;
  // Sessions that have not attached lose what earlier leaders delivered to them.
  for (const auto& [session, id] : holds_.take_ended(now))
    if (queues_.contains(id))
      touches_.request_lapse(context_.queues.at(id), session, {context_.term.number(), 0});
}

void FailoverHold::clear() {
  queues_.clear();
  sessions_.clear();
  holds_.clear();
  timeouts_.clear();
  claims_due_.clear();
}

}  // namespace warren::queue
