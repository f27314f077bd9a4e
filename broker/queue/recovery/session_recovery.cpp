#include "broker/queue/recovery/session_recovery.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "broker/queue/dispatch/dispatch_context.h"

namespace warren::queue {

namespace {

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

SessionRecovery::SessionRecovery(DispatchContext& context, const Parts& parts)
    : context_(context),
      marks_(parts.marks),
      touches_(parts.touches),
      checkouts_(parts.checkouts),
      admission_(parts.admission),
      hold_(parts.hold),
      graces_(context.config.attach_grace) {}

ClaimReply SessionRecovery::attach(SessionId session, std::span<const Claim> claims) {
  DispatchQueues& queues = context_.queues;
  DispatchSession& attached = context_.sessions.attach(session, context_.term.now());
  graces_.cancel(session);
  forget_answers(context_.pending, session);

  ClaimReply reply;
  std::set<ConsumerNumber> claimed;
  std::map<QueueId, std::set<MessageId>> kept;
  for (auto [number, index] : registration_order(claims)) {
    const Claim& claim = claims[index];
    if (number && !claim.cancelled) claimed.insert(number);
    apply_claim(session, claim, reply, kept[claim.queue]);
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
  hold_.on_attached(session);
  const SessionHoldings& holdings = context_.machine.holdings();
  if (const std::set<QueueId>* touched = holdings.touched_by(session))
    for (QueueId id : *touched)
      if (holdings.lapsed(session, id) != CheckoutId{})
        touches_.schedule_untouch(queues.at(id), session);
  return reply;
}

ClaimReply SessionRecovery::attach_queue(SessionId session, QueueId id,
                                         std::span<const Claim> claims) {
  ClaimReply reply;
  std::set<MessageId> kept;
  for (auto [number, index] : registration_order(claims))
    if (claims[index].queue == id) apply_claim(session, claims[index], reply, kept);
  return reply;
}

void SessionRecovery::apply_claim(SessionId session, const Claim& claim, ClaimReply& reply,
                                  std::set<MessageId>& kept) {
  DispatchQueues& queues = context_.queues;
  DispatchQueue* queue =
      queues.is_gone(claim.queue) ? queues.find(claim.queue) : &queues.at(claim.queue);
  if (queue != nullptr) context_.sessions.attached(session).queues.insert(queue->id);
  if (claim.consumer.number && !claim.cancelled)
    admission_.restore_consumer(queue, session, claim, reply);
  for (const Held& held : claim.held)
    if (claim_message(queue, session, claim, held, reply)) kept.insert(held.message);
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
  if (!queue->takeover.may_claim(claim.consumer)) return refuse();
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
  touches_.request_touch(*queue, session, context_.pending.needs.touches);
  reply.renewed.push_back({held.message, held.checkout, renewed});
  return true;
}

// A checkout that is about to lapse gets a new id, which the lapse does not cover.
void SessionRecovery::renew_claim(DispatchQueue& queue, SessionId session, const Held& held,
                                  ClaimReply& reply) {
  CheckoutId current = queue.checkouts.find(held.message)->id;
  if (touches_.is_lapsing(queue, session, current)) {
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
    DispatchQueue* queue = context_.queues.find(id);
    if (queue == nullptr) continue;
    const QueueRecord* record = context_.machine.find(id);
    graces_.start(session, id, record ? disconnected_timeout(*record->settings) : std::nullopt,
                  now);
    admission_.forget_requests(*queue, session);
    marks_.schedule_review(*queue);
  }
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
    graces_.cancel(session);
  }
  hold_.on_ended(session);
}

void SessionRecovery::on_lapse_applied(const Lapsed& lapse) {
  DispatchQueue* queue = context_.queues.find(lapse.queue);
  if (queue == nullptr) return;
  for (const auto& [message, checkout] : queue->checkouts.of(lapse.session))
    if (!checkout.settling && checkout.id <= lapse.through) checkouts_.reclaim(*queue, message);
  queue->consumers.give_up(lapse.session, context_.config);
  context_.queues.activate(*queue);
  hold_.on_lapse_applied(*queue, lapse.session);
}

// The session's purges, seals and settles that are not applied by now never will be.
void SessionRecovery::on_end_applied(SessionId ended) {
  const auto has_ended = [&](SessionId id) { return id.node == ended.node && id <= ended; };
  std::set<SessionId> sessions;
  for (const auto& [id, session] : context_.sessions.all())
    if (has_ended(id)) sessions.insert(id);
  for (const auto& [id, queue] : context_.queues.all()) {
    if (!queue->freezers->empty() && std::erase_if(queue->freezers.edit(), has_ended) > 0 &&
        queue->freezers->empty()) {
      admission_.admit_waiting(*queue);
      context_.queues.activate(*queue);
    }
  }
  for (SessionId session : sessions)
    end_session(session);
  hold_.on_ended(ended);
  // A session may have been settling messages without ever attaching to this leader.
  // Its prepared transactions outlive it.
  const auto locked = context_.machine.transactions().locked_messages();
  for (const auto& [id, queue] : context_.queues.all())
    for (const auto& [message, checkout] : queue->checkouts.all())
      if (has_ended(checkout.session) && !locked.contains({id, message}))
        checkouts_.reclaim(*queue, message);
}

void SessionRecovery::tick() {
  for (const auto& [session, id] : graces_.take_ended(context_.term.now()))
    if (DispatchQueue* queue = context_.queues.find(id)) end_session_grace(*queue, session);
}

void SessionRecovery::end_session_grace(DispatchQueue& queue, SessionId session) {
  const auto is_held = [](const Checkouts::Item& item) { return !item.second.settling; };
  if (std::ranges::any_of(queue.checkouts.of(session), is_held))
    return touches_.request_lapse(queue, session, context_.term.last_checkout());
  queue.consumers.give_up(session, context_.config);
  context_.queues.activate(queue);
}

}  // namespace warren::queue
