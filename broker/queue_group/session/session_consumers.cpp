#include "broker/queue_group/session/session_consumers.h"

#include <algorithm>
#include <utility>

namespace warren::queue_group {

using Phase = session::ClientStream::Phase;

SessionConsumers::Consuming& SessionConsumers::add(const queue::Consumer& consumer) {
  by_channel_.emplace(consumer.channel, consumer.number);
  Consuming& added = consumers_[consumer.number];
  added.consumer = consumer;
  return added;
}

SessionConsumers::ByNumber::node_type SessionConsumers::remove(ConsumerNumber number) {
  auto gone = consumers_.extract(number);
  if (gone) by_channel_.erase({gone.mapped().consumer.channel, number});
  return gone;
}

void SessionConsumers::consume(const ConsumeRequest& request, Ticket ticket, BootTime now) {
  const ConsumerNumber number = request.consumer.number;
  add(request.consumer);
  const auto replied = [this, number, ticket](Result<StreamReply> reply, bool late, BootTime then) {
    const auto answer = reply_as<queue::ConsumeReply>(std::move(reply));
    // Cancel a consumer that is no longer wanted: the caller was told that the request failed, or
    // cancelled it while there was no stream to the leader.
    const auto at = consumers_.find(number);
    if (answer && (late || at == consumers_.end())) cancel_at_leader(number, nullptr, then);
    if (late) return;
    if (!answer) {
      remove(number);
      return notifications_.answer(ticket, std::unexpected(answer.error()));
    }
    if (at != consumers_.end()) {
      at->second.confirmed = true;
      at->second.consumer.seniority = answer->seniority;
      if (answer->next) at->second.reading.emplace(*answer->next);
    }
    notifications_.answer(ticket, number);
    if (at != consumers_.end()) report_position(at->second);
  };
  requests_.ask(request, replied, now, request.consumer.channel);
}

// When this is false no cancel request is needed, because the next attach omits removed consumers
// from its claims.
bool SessionConsumers::leader_may_know() const {
  return stream_.phase() == Phase::attaching || stream_.phase() == Phase::flowing;
}

void SessionConsumers::cancel(ConsumerNumber number, Ticket ticket, BootTime now) {
  const auto at = consumers_.find(number);
  if (at == consumers_.end() || !leader_may_know()) {
    forget(number);
    return notifications_.answer(ticket, Heard());
  }
  at->second.cancelled = true;
  cancel_at_leader(number, [this, ticket] { notifications_.answer(ticket, Heard()); }, now);
}

// Cancels use at most half of the stream's requests. A full stream would refuse the requests of
// other clients, and also further cancels, whose consumers would then stay at the leader.
void SessionConsumers::cancel_at_leader(ConsumerNumber number, std::function<void()> done,
                                        BootTime now) {
  if (cancels_in_flight_ >= session::ClientLimits().requests / 2) {
    waiting_cancels_.emplace_back(number, std::move(done));
    return;
  }
  ++cancels_in_flight_;
  auto replied = [this, number, done = std::move(done)](const auto&, bool late, BootTime then) {
    forget(number);
    if (late) return;
    --cancels_in_flight_;
    if (done) done();
    if (waiting_cancels_.empty()) return;
    auto next = std::move(waiting_cancels_.front());
    waiting_cancels_.pop_front();
    cancel_at_leader(next.first, std::move(next.second), then);
  };
  requests_.ask(CancelRequest{number}, std::move(replied), now);
}

void SessionConsumers::forget(ConsumerNumber number) {
  const auto gone = remove(number);
  if (!gone) return;
  const Consuming& one = gone.mapped();
  if (one.reading && one.consumer.reading->tracked && one.reading->holds_any())
    leaving_.insert_or_assign(number, one);
}

void SessionConsumers::get(const FetchRequest& request, Ticket ticket, BootTime now) {
  const queue::Origin origin = request.get.origin;
  const auto replied = [this, origin, ticket](Result<StreamReply> reply, bool late, BootTime then) {
    auto answer = reply_as<queue::GetReply>(std::move(reply));
    if (answer) answer->origin = origin;
    if (answer && answer->delivery) {
      queue::Delivery& got = *answer->delivery;
      holdings_.add(got.queue, got.held, origin.channel, ConsumerNumber());
      if (late)
        commands_.submit_silently(
            queue::Settle{{}, got.queue, queue::SettleKind::requeue_nack, {got.held}}, then);
    }
    if (!late)
      notifications_.answer(
          ticket, answer ? Result<Answer>(*std::move(answer)) : std::unexpected(answer.error()));
  };
  requests_.ask(request, replied, now, origin.channel);
}

// The messages are no longer claimed, so if the request is lost with its stream, the next attach
// has the same effect.
void SessionConsumers::give_back(queue::Unseen unseen, Ticket ticket, BootTime now) {
  for (const queue::Held& one : std::exchange(unseen.held, {}))
    if (auto known = holdings_.take(unseen.queue, one)) unseen.held.push_back(*known);
  const auto replied = [this, ticket](const auto&, bool late, BootTime) {
    if (!late) notifications_.answer(ticket, Heard());
  };
  requests_.ask(std::move(unseen), replied, now);
}

// If a delivery was lost in transit, the consumer has not reached the end: it gets that message
// after the next attach.
void SessionConsumers::check_link(const CheckLink& query, Ticket ticket, BootTime now) {
  const ConsumerNumber number = query.consumer;
  const auto replied = [this, number, ticket](Result<StreamReply> reply, bool late, BootTime) {
    if (late) return;
    auto answer = reply_as<LinkReply>(std::move(reply));
    if (!answer) return notifications_.answer(ticket, std::unexpected(answer.error()));
    const auto at = consumers_.find(number);
    if (at != consumers_.end() && at->second.consumer.delivered < answer->status.delivered)
      answer->status.at_end = false;
    notifications_.answer(ticket, Answer(answer->status));
  };
  requests_.ask(LinkRequest{number, query.drain}, replied, now);
}

// Deliveries that the leader has sent and that are still on their way are ignored from here on, so
// the claim is exact.
void SessionConsumers::pull(Pull query, Ticket ticket, BootTime now) {
  const auto at = consumers_.find(query.consumer);
  if (at == consumers_.end() || !at->second.reading)
    return notifications_.answer(ticket, queue::PullPermit());
  ReadBook& book = *at->second.reading;
  book.begin_pulling();
  const PullRequest request{query.consumer, book.claim(), query.offsets.size()};
  auto replied = [this, query = std::move(query), ticket](Result<StreamReply> reply, bool late,
                                                          BootTime) {
    if (late) return;
    const auto answer = reply_as<PullReply>(std::move(reply));
    if (!answer) return notifications_.answer(ticket, std::unexpected(answer.error()));
    const queue::PullPermit permit = answer->permit;
    if (Consuming* one = reader(query.consumer); one != nullptr && one->is_active()) {
      if (permit.verdict == queue::PermitVerdict::start) one->reading->pulled({}, permit.next);
      if (permit.verdict == queue::PermitVerdict::deliver)
        one->reading->pulled(query.offsets, query.next);
    }
    notifications_.answer(ticket, permit);
  };
  requests_.ask(request, std::move(replied), now);
}

// The leader counts the unacknowledged messages of a stream queue for its listings.
void SessionConsumers::grant(const Pulled& pulled, BootTime now) {
  Consuming* one = reader(pulled.consumer);
  if (one == nullptr) return;
  one->reading->pulled(pulled.offsets, pulled.next);
  one->unreported |= !pulled.offsets.empty();
  report_acks(pulled.consumer, now);
}

void SessionConsumers::report_position(const Consuming& one) {
  if (!one.reading) return;
  const notification::Positioned position{one.consumer.number, one.reading->claim().next};
  notifications_.items.push_back({one.consumer.channel, position});
}

// Not needed without a stream, because the next attach starts with no deliveries in flight.
void SessionConsumers::grant(const Taken& taken, BootTime now) {
  if (stream_.phase() == Phase::flowing)
    requests_.ask(TakenRequest{taken.consumer, taken.messages}, nullptr, now);
}

// Requested even while the stream is not flowing, because claims already in flight have the old
// value.
void SessionConsumers::grant(const Prefetch& changed, BootTime now) {
  const auto at = consumers_.find(changed.consumer);
  if (at == consumers_.end()) return;
  at->second.consumer.prefetch = changed.prefetch;
  requests_.ask(PrefetchRequest{changed.consumer, changed.prefetch}, nullptr, now);
}

// Without a stream, the next claim carries the limit.
void SessionConsumers::grant(const DeliveryLimit& changed, BootTime now) {
  const auto at = consumers_.find(changed.consumer);
  if (at == consumers_.end()) return;
  at->second.consumer.delivery_limit = changed.limit;
  if (leader_may_know()) requests_.ask(LimitRequest{changed.consumer, changed.limit}, nullptr, now);
}

void SessionConsumers::grant(const Acknowledge& done, BootTime now) {
  Consuming* one = reader(done.consumer);
  if (one == nullptr) return;
  for (Ordinal offset : done.offsets)
    if (done.read)
      one->reading->acknowledge(offset);
    else
      one->reading->give_back(offset);
  one->unreported = true;
  report_acks(done.consumer, now);
}

// A stream queue flags nothing as redelivered, so its consumers need no pause.
void SessionConsumers::pause(const std::shared_ptr<void>& pending, BootTime now) {
  is_paused_ = true;
  std::map<QueueId, std::vector<ConsumerNumber>> by_queue;
  for (const auto& [number, one] : consumers_)
    if (one.is_active() && !one.reading) by_queue[one.consumer.queue].push_back(number);
  const auto replied = [this, pending](const Result<StreamReply>& reply, bool, BootTime) {
    if (!reply && is_paused_) interrupted_pause_ = pending;
  };
  for (auto& [queue, numbers] : by_queue)
    requests_.ask(queue::Unseen{queue, {}, std::move(numbers)}, replied, now);
}

void SessionConsumers::resume(BootTime now) {
  is_paused_ = false;
  interrupted_pause_.reset();
  for (const auto& [number, one] : consumers_)
    if (one.is_active() && !one.reading)
      requests_.ask(PrefetchRequest{number, one.consumer.prefetch}, nullptr, now);
}

// Returns null if the consumer is unknown or does not read a stream queue.
SessionConsumers::Consuming* SessionConsumers::reader(ConsumerNumber number) {
  for (auto* all : {&consumers_, &leaving_})
    if (auto at = all->find(number); at != all->end() && at->second.reading) return &at->second;
  return nullptr;
}

// Only one report is in flight at a time; later acknowledgements are combined in the next one. It
// is requested even while the stream is not flowing, because a claim already in flight lacks them.
void SessionConsumers::report_acks(ConsumerNumber number, BootTime now) {
  Consuming* one = reader(number);
  if (one == nullptr || one->reporting || !one->unreported) return;
  one->reporting = true;
  one->unreported = false;
  ReadRequest request{number, one->reading->acknowledged(), one->reading->read_through()};
  if (one->reading->pulls()) request.delivered = one->reading->deliveries();
  if (one->cancelled || !consumers_.contains(number)) request.cancelled = one->consumer;
  const auto replied = [this, number](const Result<StreamReply>& reply, bool late, BootTime then) {
    Consuming* current = reader(number);
    if (current == nullptr || late) return;
    current->reporting = false;
    current->unreported |= !reply;
    report_acks(number, then);
    if (!current->reporting && (current->closed || !current->reading->holds_any()))
      leaving_.erase(number);
  };
  requests_.ask(std::move(request), replied, now);
}

std::size_t SessionConsumers::close(std::uint64_t key, const std::function<void()>& cancelled,
                                    BootTime now) {
  std::size_t cancels = 0;
  for (auto at = by_channel_.lower_bound({key, ConsumerNumber()});
       at != by_channel_.end() && at->first == key; at = by_channel_.erase(at)) {
    const ConsumerNumber number = at->second;
    const auto gone = consumers_.extract(number);
    if (!gone) continue;
    const Consuming& one = gone.mapped();
    if (one.is_active() && leader_may_know()) {
      ++cancels;
      cancel_at_leader(number, cancelled, now);
    }
    // Keep a consumer of a stream queue until the leader has all its acknowledgements.
    if (one.reporting || one.unreported) leaving_.insert_or_assign(number, one);
  }
  for (auto& [number, one] : leaving_)
    one.closed |= one.consumer.channel == key;
  std::erase_if(leaving_, [](const auto& item) {
    return item.second.closed && !item.second.reporting && !item.second.unreported;
  });
  return cancels;
}

Bytes SessionConsumers::claims(QueueId only) const {
  std::map<ConsumerNumber, queue::Claim> consuming;
  for (const auto& [number, one] : consumers_) {
    if (!one.is_active() || (only && one.consumer.queue != only)) continue;
    queue::Claim& claim = consuming[number] = {one.consumer, one.consumer.queue, false};
    if (one.reading) claim.reading = one.reading->claim();
  }
  std::map<QueueId, queue::Claim> others;
  for (Holdings::Claimed& claimed : holdings_.claimed()) {
    if (only && claimed.queue != only) continue;
    const auto at = consuming.find(claimed.consumer);
    queue::Claim& claim =
        at != consuming.end() && at->second.queue == claimed.queue
            ? at->second
            : others.try_emplace(claimed.queue, queue::Claim{{}, claimed.queue, true})
                  .first->second;
    claim.held.insert(claim.held.end(), claimed.held.begin(), claimed.held.end());
  }
  std::vector<queue::Claim> claims;
  for (auto& [number, claim] : consuming)
    claims.push_back(std::move(claim));
  for (auto& [queue, claim] : others)
    claims.push_back(std::move(claim));
  return encode_claims(claims);
}

void SessionConsumers::on_attached(const queue::ClaimReply& reply, BootTime now) {
  holdings_.renew(reply.renewed);
  has_ignored_leader_ |= !parked_.empty() && !reply.refused.empty();
  for (Holdings::Refused& refused : holdings_.refuse(reply.refused, parked_))
    report_refused(std::move(refused));
  for (ConsumerNumber number : reply.cancelled)
    on_gone(number);
  for (const auto& [number, seniority] : reply.late)
    if (auto at = consumers_.find(number); at != consumers_.end())
      at->second.consumer.seniority = seniority;
  // The claims have ended the pause at the leader.
  if (is_paused_) pause(std::exchange(interrupted_pause_, {}), now);
}

void SessionConsumers::report_refused(Holdings::Refused refused) {
  notifications_.items.push_back(
      {refused.channel, notification::Refused{refused.queue, std::move(refused.held)}});
}

std::vector<queue::Consumer> SessionConsumers::of_queue(QueueId queue) const {
  std::vector<queue::Consumer> found;
  for (const auto& [number, one] : consumers_)
    if (one.is_active() && one.consumer.queue == queue) found.push_back(one.consumer);
  return found;
}

bool SessionConsumers::unpark(QueueId queue) {
  const bool has_ignored = parked_.erase(queue) > 0 && has_ignored_leader_;
  has_ignored_leader_ &= !parked_.empty();
  return has_ignored;
}

// The reply must not forget the consumer, which may have returned with its queue by then.
void SessionConsumers::release(ConsumerNumber number, BootTime now) {
  remove(number);
  if (leader_may_know()) requests_.ask(CancelRequest{number}, nullptr, now);
}

void SessionConsumers::on_gone(ConsumerNumber number) {
  if (const auto at = consumers_.find(number);
      at != consumers_.end() && parked_.contains(at->second.consumer.queue)) {
    has_ignored_leader_ = true;
    return;
  }
  const auto gone = remove(number);
  if (gone && gone.mapped().is_active())
    notifications_.items.push_back(
        {gone.mapped().consumer.channel, notification::Cancelled{number}});
}

void SessionConsumers::cancel_where(const std::function<bool(QueueId)>& is_deleted) {
  std::vector<ConsumerNumber> gone;
  for (const auto& [number, one] : consumers_)
    if (one.is_active() && is_deleted(one.consumer.queue)) gone.push_back(number);
  for (const ConsumerNumber number : gone)
    on_gone(number);
}

bool SessionConsumers::on_event(StreamEvent event, BootTime now) {
  if (auto* handed = std::get_if<HandedOut>(&event))
    return take_whole(handed->deliveries) || take(std::move(handed->deliveries), now);
  if (const auto* gone = std::get_if<queue::ConsumerCancelled>(&event)) {
    on_gone(gone->number);
    return true;
  }
  const auto& progress = std::get<queue::ReadOn>(event);
  Consuming* one = reader(progress.number);
  if (one == nullptr || one->cancelled || one->reading->pulls()) return true;
  if (!one->reading->read_on(progress.delivered, progress.next)) return false;
  report_position(*one);
  return true;
}

// The usual case: one active consumer gets all of them, so the list is passed on as it is.
bool SessionConsumers::take_whole(std::vector<queue::Delivery>& deliveries) {
  const auto at = deliveries.empty() ? consumers_.end() : consumers_.find(deliveries[0].consumer);
  if (at == consumers_.end() || !at->second.is_active()) return false;
  const auto is_usual = [number = at->first](const queue::Delivery& delivery) {
    return delivery.consumer == number && !delivery.offset;
  };
  if (!std::ranges::all_of(deliveries, is_usual)) return false;
  queue::Consumer& consumer = at->second.consumer;
  for (queue::Delivery& delivery : deliveries)
    holdings_.add(delivery.queue, delivery.held, consumer.channel, delivery.consumer);
  consumer.delivered += deliveries.size();
  notifications_.items.push_back(
      {consumer.channel, notification::Delivered{std::move(deliveries)}});
  return true;
}

// Requeues messages whose consumer no longer exists. A message of a stream queue that was lost in
// transit is not held, so it cannot be requeued: its consumer must claim it again.
bool SessionConsumers::take(std::vector<queue::Delivery> deliveries, BootTime now) {
  std::map<QueueId, std::vector<queue::Held>> orphans;
  std::map<std::uint64_t, std::vector<queue::Delivery>> by_key;
  bool whole = true;
  for (queue::Delivery& delivery : deliveries) {
    const auto at = consumers_.find(delivery.consumer);
    const bool wanted = at != consumers_.end() && at->second.is_active();
    const std::uint64_t key = wanted ? at->second.consumer.channel : 0;
    if (!delivery.offset) {
      holdings_.add(delivery.queue, delivery.held, key, delivery.consumer);
      if (!wanted) orphans[delivery.queue].push_back(delivery.held);
    }
    if (!wanted || (delivery.offset && (!at->second.reading || at->second.reading->pulls())))
      continue;
    whole = !delivery.offset || at->second.reading->delivered(*delivery.offset, delivery.number);
    if (!whole) break;
    ++at->second.consumer.delivered;
    auto& list = by_key[key];
    if (list.empty()) list.reserve(deliveries.size() / consumers_.size());
    list.push_back(std::move(delivery));
  }
  for (auto& [queue, held] : orphans)
    commands_.submit_silently(
        queue::Settle{{}, queue, queue::SettleKind::requeue_nack, std::move(held)}, now);
  for (auto& [key, list] : by_key)
    notifications_.items.push_back({key, notification::Delivered{std::move(list)}});
  return whole;
}

void SessionConsumers::on_ended() {
  for (const auto& [number, one] : std::exchange(consumers_, {}))
    if (!one.cancelled)
      notifications_.items.push_back({one.consumer.channel, notification::Cancelled{number}});
  by_channel_.clear();
  leaving_.clear();
}

}  // namespace warren::queue_group
