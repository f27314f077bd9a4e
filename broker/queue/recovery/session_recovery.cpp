#include "broker/queue/recovery/session_recovery.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "broker/queue/deadlines.h"
#include "broker/queue/dispatch/dispatch_context.h"

namespace warren::queue {

namespace {

constexpr std::uint64_t max_grace_ms = 1'000'000'000'000;  // does not overflow a clock

// An answer to the previous stream could be mistaken for the answer to a repeated request.
void forget_answers(Poll& pending, SessionId session) {
  const auto of_session = [session](const auto& answer) { return answer.session == session; };
  std::erase_if(pending.consumes, of_session);
  std::erase_if(pending.gets, of_session);
}

// Indexes into `claims`, in the order in which their consumers were registered.
std::vector<std::pair<ConsumerNumber, std::size_t>> registration_order(
    std::span<const Claim> claims) {
  std::vector<std::pair<ConsumerNumber, std::size_t>> order;
  for (std::size_t i = 0; i < claims.size(); ++i)
    order.emplace_back(claims[i].consumer.number, i);
  std::sort(order.begin(), order.end());
  return order;
}

}  // namespace

void SessionRecovery::begin_term() {
  const bool local = context_.config.local;
  context_.machine.holdings().for_each_touch([&](SessionId session, QueueId id) {
    DispatchQueue& queue = context_.queues.at(id);
    if (local || context_.queues.is_gone(id)) return;
    queue.recovery.awaited_.edit().insert(session);
    on_hold_.insert(id);
  });
  context_.machine.for_each_queue([&](const QueueRecord& record) {
    const bool was_used = (record.settings->auto_delete && record.consumed) ||
                          (record.settings->expires_ms && !record.unused_since);
    if (was_used && !record.sealed && !local) maybe_unused_.insert(record.id);
  });
  if (!on_hold_.empty() || !maybe_unused_.empty())
    leader_grace_ends_ = context_.term.now() + context_.config.attach_grace;
}

ClaimReply SessionRecovery::attach(SessionId session, std::span<const Claim> claims) {
  DispatchQueues& queues = context_.queues;
  DispatchSession& attached = context_.sessions.attach(session, context_.term.now());
  session_graces_.erase(session);
  forget_answers(context_.pending, session);

  ClaimReply reply;
  std::set<ConsumerNumber> claimed;
  std::map<QueueId, std::set<MessageId>> kept;
  for (auto [number, index] : registration_order(claims)) {
    const Claim& claim = claims[index];
    DispatchQueue* queue =
        queues.is_gone(claim.queue) ? queues.find(claim.queue) : &queues.at(claim.queue);
    if (queue != nullptr) attached.queues.insert(queue->id);
    if (number && !claim.cancelled) {
      claimed.insert(number);
      admission_.restore_consumer(queue, session, claim, reply);
    }
    for (const Held& held : claim.held)
      if (claim_message(queue, session, claim, held, reply)) kept[claim.queue].insert(held.message);
  }
  for (auto [number, id] : std::map(attached.consumers))
    if (!claimed.contains(number)) {
      DispatchQueue& queue = queues.at(id);
      admission_.remove_consumer(queue, *queue.consumers.find(session, number));
    }
  for (QueueId id : attached.queues)
    if (DispatchQueue* queue = queues.find(id)) {
      admission_.forget_requests(*queue, session);
      requeue_unclaimed(*queue, session, kept[id]);
    }
  stop_awaiting(session);
  const SessionHoldings& holdings = context_.machine.holdings();
  if (const std::set<QueueId>* touched = holdings.touched_by(session))
    for (QueueId id : *touched)
      if (holdings.lapsed(session, id) != CheckoutId{})
        marks_.schedule_untouch(queues.at(id), session);
  return reply;
}

// Returns true if the session holds the message from now on.
bool SessionRecovery::claim_message(DispatchQueue* queue, SessionId session, const Claim& claim,
                                    const Held& held, ClaimReply& reply) {
  const auto refuse = [&] {
    reply.refused.push_back(held);
    return false;
  };
  const QueueRecord* record = context_.machine.find(claim.queue);
  const auto message = record == nullptr ? std::nullopt : record->messages.find(held.message);
  if (queue == nullptr || !message) return refuse();
  if (const Checkout* checkout = queue->checkouts.find(held.message)) {
    // If the reply to its previous claim was lost, the session still uses the id from before.
    const bool named = checkout->id == held.checkout || checkout->before == held.checkout;
    if (checkout->settling || checkout->session != session || !named) return refuse();
    renew_claim(*queue, session, held, reply);
    return true;
  }
  if (!queue->mqtt.may_claim(claim.consumer)) return refuse();
  if (!checkouts_.may_be_held(*queue, session, message->ordinal, held.checkout)) return refuse();
  const CheckoutId renewed = context_.term.next_checkout();
  ConsumerState* state = queue->consumers.find(session, claim.consumer.number);
  checkouts_.adopt(*queue, held.message,
                   {.id = renewed,
                    .session = session,
                    .consumer = state == nullptr ? ConsumerNumber() : claim.consumer.number,
                    .ordinal = message->ordinal,
                    .size = message->size,
                    .octets = message->octets(),
                    .redelivered = true,
                    .before = held.checkout});
  if (state != nullptr) queue->consumers.charge(*state, message->octets(), context_.config);
  marks_.request_touch(*queue, session, context_.pending.needs.touches);
  reply.renewed.push_back({held.message, held.checkout, renewed});
  return true;
}

// A checkout that is about to lapse gets a new id, which the lapse does not cover.
void SessionRecovery::renew_claim(DispatchQueue& queue, SessionId session, const Held& held,
                                  ClaimReply& reply) {
  CheckoutId current = queue.checkouts.find(held.message)->id;
  if (marks_.is_lapsing(queue, session, current)) {
    current = context_.term.next_checkout();
    queue.checkouts.renew(held.message, current, held.checkout);
  }
  if (current != held.checkout) reply.renewed.push_back({held.message, held.checkout, current});
}

void SessionRecovery::requeue_unclaimed(DispatchQueue& queue, SessionId session,
                                        const std::set<MessageId>& kept) {
  for (const auto& [message, checkout] : queue.checkouts.of(session))
    if (!checkout.settling && !kept.contains(message)) checkouts_.requeue(queue, message);
}

void SessionRecovery::stop_awaiting(SessionId session) {
  for (QueueId id : std::set(on_hold_))
    stop_awaiting(context_.queues.at(id), session);
}

void SessionRecovery::stop_awaiting(DispatchQueue& queue, SessionId session) {
  if (!erase_key(queue.recovery.awaited_, session) || queue.recovery.on_hold()) return;
  on_hold_.erase(queue.id);
  admission_.resume(queue);
}

void SessionRecovery::detach(SessionId session, BootTime now) {
  DispatchSession* detached = context_.sessions.find(session);
  if (detached == nullptr || !detached->attached) return;
  context_.term.set_now(now);
  detached->attached = false;
  for (auto [number, id] : detached->consumers) {
    DispatchQueue& queue = context_.queues.at(id);
    queue.consumers.attach(*queue.consumers.find(session, number), false, context_.config);
  }
  for (QueueId id : detached->queues) {
    session_graces_[session].insert({now + grace_of(id), id});
    if (DispatchQueue* queue = context_.queues.find(id))
      admission_.forget_requests(*queue, session);
  }
}

Milliseconds SessionRecovery::grace_of(QueueId id) const {
  const QueueRecord* record = context_.machine.find(id);
  const auto own_ms = record == nullptr ? std::nullopt : record->settings->disconnected_timeout_ms;
  if (!own_ms) return context_.config.attach_grace;
  return Milliseconds(static_cast<std::int64_t>(std::min(*own_ms, max_grace_ms)));
}

void SessionRecovery::end_session(SessionId session) {
  if (const DispatchSession* ended = context_.sessions.find(session)) {
    for (QueueId id : std::set(ended->queues)) {
      DispatchQueue* queue = context_.queues.find(id);
      if (queue == nullptr) continue;
      admission_.forget_requests(*queue, session);
      for (const auto& [message, checkout] : queue->checkouts.of(session))
        if (!checkout.settling) checkouts_.reclaim(*queue, message);
    }
    for (auto [number, id] : std::map(ended->consumers)) {
      DispatchQueue& queue = context_.queues.at(id);
      admission_.remove_consumer(queue, *queue.consumers.find(session, number));
    }
    context_.sessions.erase(session);
    session_graces_.erase(session);
  }
  stop_awaiting(session);
}

void SessionRecovery::on_lapse_applied(const Lapsed& lapse) {
  DispatchQueue* queue = context_.queues.find(lapse.queue);
  if (queue == nullptr) return;
  for (const auto& [message, checkout] : queue->checkouts.of(lapse.session))
    if (!checkout.settling && checkout.id <= lapse.through) checkouts_.reclaim(*queue, message);
  queue->consumers.give_up(lapse.session, context_.config);
  context_.queues.activate(*queue);
  stop_awaiting(*queue, lapse.session);
}

// The session's purges, seals and settles that are not applied by now never will be.
void SessionRecovery::on_end_applied(SessionId ended) {
  const auto has_ended = [&](SessionId id) { return id.node == ended.node && id <= ended; };
  std::set<SessionId> sessions;
  for (const auto& [id, session] : context_.sessions.all())
    if (has_ended(id)) sessions.insert(id);
  for (const auto& [id, queue] : context_.queues.all()) {
    if (!queue->freezers->empty() && std::erase_if(queue->freezers.edit(), has_ended) > 0 &&
        !queue->stopped()) {
      admission_.admit_waiting(*queue);
      context_.queues.activate(*queue);
    }
    for (SessionId session : *queue->recovery.awaited_)
      if (has_ended(session)) sessions.insert(session);
  }
  for (SessionId session : sessions)
    end_session(session);
  // A session may have been settling messages without ever attaching to this leader.
  // Its prepared transactions outlive it.
  const auto locked = context_.machine.transactions().locked_messages();
  for (const auto& [id, queue] : context_.queues.all())
    for (const auto& [message, checkout] : queue->checkouts.all())
      if (has_ended(checkout.session) && !locked.contains({id, message}))
        checkouts_.reclaim(*queue, message);
}

void SessionRecovery::on_removed(const DispatchQueue& queue) {
  on_hold_.erase(queue.id);
}

std::optional<BootTime> SessionRecovery::next_deadline() const {
  const bool waits = !on_hold_.empty() || !maybe_unused_.empty();
  std::optional<BootTime> next = waits ? leader_grace_ends_ : std::nullopt;
  for (const auto& [session, graces] : session_graces_)
    if (!graces.empty()) next = earliest_of({next, graces.begin()->first});
  return next;
}

void SessionRecovery::tick() {
  const BootTime now = context_.term.now();
  if (leader_grace_ends_ && *leader_grace_ends_ <= now) end_leader_grace();
  for (auto& [session, graces] : session_graces_)
    while (!graces.empty() && graces.begin()->first <= now) {
      DispatchQueue* queue = context_.queues.find(graces.begin()->second);
      graces.erase(graces.begin());
      if (queue != nullptr) end_session_grace(*queue, session);
    }
}

void SessionRecovery::end_leader_grace() {
  leader_grace_ends_.reset();
  // Sessions that have not attached lose what earlier leaders delivered to them.
  for (QueueId id : on_hold_) {
    DispatchQueue& queue = context_.queues.at(id);
    for (SessionId session : *queue.recovery.awaited_)
      marks_.request_lapse(queue, session, CheckoutId{context_.term.number(), 0});
  }
  for (QueueId id : std::exchange(maybe_unused_, {})) {
    const DispatchQueue* queue = context_.queues.find(id);
    const bool used =
        queue != nullptr && (!queue->consumers.empty() || queue->admission.has_waiting());
    const QueueRecord* record = context_.machine.find(id);
    if (used || record == nullptr) continue;
    // An auto-delete queue that never had a consumer is not deleted.
    if (record->settings->auto_delete && record->consumed)
      context_.pending.consumers_gone.push_back(id);
    limits_.expiry().on_used(id, context_.term.now());
  }
}

void SessionRecovery::end_session_grace(DispatchQueue& queue, SessionId session) {
  const auto is_held = [](const Checkouts::Item& item) { return !item.second.settling; };
  if (std::ranges::any_of(queue.checkouts.of(session), is_held))
    return marks_.request_lapse(queue, session, context_.term.last_checkout());
  queue.consumers.give_up(session, context_.config);
  context_.queues.activate(queue);
}

void SessionRecovery::clear() {
  on_hold_.clear();
  maybe_unused_.clear();
  leader_grace_ends_.reset();
  session_graces_.clear();
}

}  // namespace warren::queue
