// Streams that come, go and end, and what becomes of their sessions' holdings (design §4).
#include <algorithm>

#include "broker/base/check.h"
#include "broker/queue/dispatch_queue.h"
#include "broker/queue/dispatcher_readers.h"

namespace warren::queue {

namespace {

// They were for an earlier stream: one of them might be taken for that of what is asked again.
void forget_answers(Poll& pending, SessionId session) {
  auto mine = [session](const auto& answer) { return answer.session == session; };
  std::erase_if(pending.consumes, mine);
  std::erase_if(pending.gets, mine);
}

constexpr std::uint64_t longest_grace_ms = 1'000'000'000'000;  // added to a clock it still fits

}  // namespace

// Forgets a checkout; a consumer that held it has its credit again.
void Dispatcher::drop_checkout(DispatchQueue& queue, MessageId message) {
  Checkout checkout = queue.checkouts.erase(message);
  if (checkout.returning) {
    if (--queue.returning == 0) activate(queue);
  } else if (checkout.session == SessionId()) {
    --queue.expelling;
    --limits_.expelling;
  }
  if (checkout.settling && !checkout.charged) return;
  ConsumerState* state = queue.consumers.find(checkout.session, checkout.consumer);
  if (state == nullptr) return;
  queue.consumers.free(*state, checkout.octets, config_);
  activate(queue);
}

void Dispatcher::return_to_queue(DispatchQueue& queue, MessageId message, bool seen) {
  const Checkout checkout = *queue.checkouts.find(message);
  const Ordinal ordinal = checkout.ordinal;
  drop_checkout(queue, message);
  const QueueRecord* record = machine_.find(queue.id);
  if (record == nullptr || !record->messages.find(ordinal)) return;
  if (!withhold(queue, *record, ordinal))
    queue.came_back(ordinal, seen || checkout.redelivered, config_);
  activate(queue);
}

// From a lost session. A queue that counts how often its messages were handed out has them back
// when the log has counted this time.
void Dispatcher::reclaim(DispatchQueue& queue, MessageId id) {
  const QueueRecord* record = machine_.find(queue.id);
  if (record == nullptr || !record->settings.counts_returns) return return_to_queue(queue, id);
  Checkout checkout = *queue.checkouts.find(id);
  drop_checkout(queue, id);
  checkout.session = {};
  checkout.consumer = {};
  checkout.settling = checkout.returning = true;
  checkout.charged = false;
  queue.checkouts.insert(id, checkout);
  ++queue.returning;
  std::vector<ReturnFact>& returns = pending_.needs.returns;
  if (returns.empty() || returns.back().queue != queue.id) returns.push_back({queue.id, {}});
  returns.back().messages.push_back(id);
}

// No client has seen them. Of a consumer's they count as taken by its socket, which counts and does
// not name what is on its way.
void Dispatcher::take_back(SessionId session, const Unseen& unseen, BootTime now) {
  now_ = now;
  DispatchQueue* queue = find_queue(unseen.queue);
  if (queue == nullptr) return;
  for (ConsumerNumber number : unseen.paused)
    if (ConsumerState* state = queue->consumers.find(session, number))
      queue->consumers.pause(*state, config_);
  for (const Held& held : unseen.held) {
    const Checkout* checkout = queue->checkouts.find(held.message);
    if (checkout == nullptr || checkout->settling || checkout->session != session) continue;
    if (checkout->id != held.checkout && checkout->before != held.checkout) continue;
    if (ConsumerState* state = queue->consumers.find(session, checkout->consumer))
      queue->consumers.taken(*state, 1, config_);
    return_to_queue(*queue, held.message, false);
  }
  activate(*queue);
  inspect(*queue);
}

void Dispatcher::return_held(DispatchQueue& queue, SessionId session,
                             const std::set<MessageId>& kept) {
  for (const auto& [message, checkout] : queue.checkouts.of(session))
    if (!checkout.settling && !kept.contains(message)) return_to_queue(queue, message);
}

ClaimReply Dispatcher::session_attached(SessionId session, std::span<const Claim> claims,
                                        BootTime now) {
  now_ = now;
  auto& owned = sessions_[session];
  if (!owned) owned = std::make_unique<DispatchSession>();
  DispatchSession& books = *owned;
  books.attached = true;
  books.attached_at = now;
  books.graces.clear();
  forget_answers(pending_, session);

  std::vector<std::pair<ConsumerNumber, std::size_t>> order;  // of registration
  for (std::size_t i = 0; i < claims.size(); ++i)
    order.emplace_back(claims[i].consumer.number, i);
  std::sort(order.begin(), order.end());
  ClaimReply reply;
  std::set<ConsumerNumber> claimed;
  std::map<QueueId, std::set<MessageId>> kept;
  for (auto [number, index] : order) {
    const Claim* claim = &claims[index];
    DispatchQueue* queue = gone(claim->queue) ? find_queue(claim->queue) : &queue_at(claim->queue);
    if (queue != nullptr) books.queues.insert(queue->id);
    if (claim->consumer.number && !claim->cancelled) {
      claimed.insert(claim->consumer.number);
      attach_consumer(queue, session, *claim, reply);
    }
    for (const Held& held : claim->held)
      if (claim_message(queue, session, *claim, held, reply))
        kept[claim->queue].insert(held.message);
  }
  for (auto [number, id] : std::map(books.consumers))
    if (!claimed.contains(number))
      remove_consumer(*find_queue(id), *find_queue(id)->consumers.find(session, number));
  for (QueueId id : books.queues)
    if (DispatchQueue* queue = find_queue(id)) {
      forget_requests(*queue, session);
      return_held(*queue, session, kept[id]);
    }
  stop_awaiting(session);
  if (const std::set<QueueId>* touched = machine_.touched_by(session))
    for (QueueId id : *touched)
      if (machine_.lapsed(session, id) != CheckoutId{}) offer_untouch(queue_at(id), session, now);
  return reply;
}

void Dispatcher::stop_awaiting(SessionId session) {
  for (QueueId id : std::set(on_hold_)) {
    DispatchQueue& queue = queue_at(id);
    if (queue.awaited.erase(session) > 0 && queue.awaited.empty()) release_hold(queue);
  }
}

// An earlier leader took it back, and may have handed it to somebody else.
bool Dispatcher::is_void(SessionId session, QueueId queue, CheckoutId checkout) const {
  CheckoutId lapsed = machine_.lapsed(session, queue);
  return checkout <= lapsed && lapsed.term < term_;
}

void Dispatcher::attach_consumer(DispatchQueue* queue, SessionId session, const Claim& claim,
                                 ClaimReply& reply) {
  ConsumerNumber number = claim.consumer.number;
  if (queue == nullptr || gone(queue->id)) {
    reply.cancelled.push_back(number);
    return;
  }
  if (ConsumerState* known = queue->consumers.find(session, number)) {
    if (known->absent) {
      queue->consumers.move_last(*known, {term_, ++counter_});
      reply.late.emplace_back(number, known->consumer.seniority);
    }
    queue->consumers.set_prefetch(*known, claim.consumer.prefetch, config_);
    queue->consumers.attach(*known, true, config_);
    if (claim.reading) readers().resume(*queue, *known, *claim.reading);
    activate(*queue);
    return;
  }
  if (!queue->consumers.empty() && (claim.consumer.exclusive || queue->consumers.exclusive())) {
    reply.cancelled.push_back(number);
    return;
  }
  Consumer consumer = claim.consumer;
  consumer.queue = queue->id;
  const bool late = machine_.lapsed(session, queue->id).term == term_;
  if (late) consumer.seniority = {};
  ConsumerState& state = enlist(*queue, session, consumer);
  if (late) reply.late.emplace_back(number, state.consumer.seniority);
  if (claim.reading) readers().resume(*queue, state, *claim.reading);
}

// True: the session holds it from now on.
bool Dispatcher::claim_message(DispatchQueue* queue, SessionId session, const Claim& claim,
                               const Held& held, ClaimReply& reply) {
  const QueueRecord* record = machine_.find(claim.queue);
  auto message = record == nullptr ? std::nullopt : record->messages.find(held.message);
  if (queue == nullptr || !message) {
    reply.refused.push_back(held);
    return false;
  }
  if (const Checkout* checkout = queue->checkouts.find(held.message)) {
    // By the id that it claimed last time, where the answer was lost.
    bool named = checkout->id == held.checkout || checkout->before == held.checkout;
    bool same = !checkout->settling && checkout->session == session && named;
    if (same)
      renew_claim(*queue, session, held, reply);
    else
      reply.refused.push_back(held);
    return same;
  }
  if (!was_handed_out_before(*queue, message->ordinal) ||
      is_void(session, queue->id, held.checkout)) {
    reply.refused.push_back(held);
    return false;
  }
  CheckoutId now{term_, ++counter_};
  ConsumerState* state = queue->consumers.find(session, claim.consumer.number);
  queue->pick(message->ordinal);
  end_withholding(*queue, message->ordinal);
  queue->checkouts.insert(
      held.message,
      Checkout{now, session, state == nullptr ? ConsumerNumber() : claim.consumer.number,
               message->ordinal, message->size, message->octets(), false,
               !queue->passed(message->ordinal), true, held.checkout});
  if (state != nullptr) queue->consumers.charge(*state, message->octets(), config_);
  ask_touch(*queue, session, pending_.needs.touches);
  reply.renewed.push_back({held.message, held.checkout, now});
  return true;
}

// What is about to lapse gets a checkout that does not.
void Dispatcher::renew_claim(DispatchQueue& queue, SessionId session, const Held& held,
                             ClaimReply& reply) {
  CheckoutId now = queue.checkouts.find(held.message)->id;
  if (now <= touch_state(queue, session).lapsing) {
    now = {term_, ++counter_};
    queue.checkouts.renew(held.message, now, held.checkout);
  }
  if (now != held.checkout) reply.renewed.push_back({held.message, held.checkout, now});
}

// The leader is unchanged: keep what the session holds for the grace, and serve the others.
void Dispatcher::session_detached(SessionId session, BootTime now) {
  auto it = sessions_.find(session);
  if (it == sessions_.end() || !it->second->attached) return;
  now_ = now;
  DispatchSession& books = *it->second;
  books.attached = false;
  for (auto [number, id] : books.consumers) {
    DispatchQueue& queue = queue_at(id);
    queue.consumers.attach(*queue.consumers.find(session, number), false, config_);
  }
  const auto grace = [this](QueueId id) {
    const QueueRecord* record = machine_.find(id);
    const auto own = record == nullptr ? std::nullopt : record->settings.disconnected_timeout_ms;
    if (!own) return config_.attach_grace;
    return Milliseconds(static_cast<std::int64_t>(std::min(*own, longest_grace_ms)));
  };
  for (QueueId id : books.queues) {
    books.graces.insert({now + grace(id), id});
    if (DispatchQueue* queue = find_queue(id)) forget_requests(*queue, session);
  }
}

void Dispatcher::session_ended(SessionId session) {
  auto it = sessions_.find(session);
  if (it != sessions_.end()) {
    for (QueueId id : std::set(it->second->queues)) {
      DispatchQueue* queue = find_queue(id);
      if (queue == nullptr) continue;
      forget_requests(*queue, session);
      for (const auto& [message, checkout] : queue->checkouts.of(session))
        if (!checkout.settling) reclaim(*queue, message);
    }
    for (auto [number, id] : std::map(it->second->consumers)) {
      DispatchQueue& queue = queue_at(id);
      remove_consumer(queue, *queue.consumers.find(session, number));
    }
    sessions_.erase(session);
  }
  stop_awaiting(session);
}

// A lapse is committed before anybody else is handed what lapses: the next leader refuses it to the
// session then, whatever this one has handed out by that time.
void Dispatcher::ask_lapse(DispatchQueue& queue, SessionId session, CheckoutId through) {
  TouchState& state = touch_state(queue, session);
  if (state.lapsing >= through) return;
  state.lapsing = through;
  pending_.needs.lapses.push_back({session, queue.id, through});
}

void Dispatcher::applied_lapse(const Lapsed& lapse) {
  DispatchQueue* queue = find_queue(lapse.queue);
  if (queue == nullptr) return;
  for (const auto& [message, checkout] : queue->checkouts.of(lapse.session))
    if (!checkout.settling && checkout.id <= lapse.through) reclaim(*queue, message);
  queue->consumers.give_up(lapse.session, config_);
  activate(*queue);
  if (queue->awaited.erase(lapse.session) > 0 && queue->awaited.empty()) release_hold(*queue);
}

}  // namespace warren::queue
