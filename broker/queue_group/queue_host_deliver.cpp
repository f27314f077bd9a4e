// What the dispatcher hands out, and the contents that go with it, to the streams.
#include <algorithm>
#include <utility>

#include "broker/queue/dispatcher_readers.h"
#include "broker/queue_group/queue_host_stream.h"
#include "broker/queue_group/stream_filter.h"

namespace warren::replica {
namespace {

// `info`: null if it is deleted by now.
Error queue_locked(const catalog::QueueInfo* info) {
  const std::string name =
      info == nullptr ? "" : " '" + info->name + "' in vhost '" + info->vhost + "'";
  return {ReplyCode::resource_locked,
          "cannot obtain access to locked queue" + name +
              ". basic.get operations are not supported by quorum queues with single active "
              "consumer"};
}

queue::Content joined(std::string_view part, const queue::Content& end) {
  using Kept = std::pair<std::string, std::shared_ptr<const void>>;
  auto owner = std::make_shared<const Kept>(std::string(part).append(end.body), end.owner);
  queue::Content whole = end;
  whole.body = owner->first;
  whole.owner = std::move(owner);
  return whole;
}

}  // namespace

// A leader that is cut off learns late that it was replaced. What may be held by its means its
// successor gives to nobody else before the attach grace is over; half of that is for whatever
// delays the one or hastens the other.
bool QueueHost::surely_leads(BootTime now) const {
  if (config_.dispatcher.local) return true;
  return led_at_ && now - *led_at_ < config_.dispatcher.attach_grace / 2;
}

void QueueHost::poll(BootTime now) {
  if (!surely_leads(now)) return;
  auto may = [this] { return dispatcher_.has_work() && wanted_.size() < config_.reads; };
  for (std::size_t made = 0; made < config_.poll_limit && may(); made += config_.poll_step)
    poll_some(now);
  more_ = more_ || may();
}

void QueueHost::poll_some(BootTime now) {
  dispatcher_.poll(config_.poll_step, now, poll_);
  for (const queue::ConsumeAnswer& answer : poll_.consumes)
    answer_consume(answer);
  for (const queue::GetAnswer& answer : poll_.gets)
    answer_get(answer);
  for (const queue::Handout& handout : poll_.handouts)
    hand_out(handout, {}, 0);
  for (const queue::CancelNotice& notice : poll_.cancelled)
    if (Stream* stream = find_stream(notice.session)) {
      stream->filters.forget(notice.number);
      stream->outbox.push({notice.queue, {}}, CameFrom::log,
                          {.delivery = {.consumer = notice.number}, .cancelled = true});
    }
  for (QueueId queue : poll_.consumers_gone)
    if (const auto* record = state_.machine().find(queue);
        record != nullptr && record->settings.auto_delete)
      ports_.on_queue_unused(queue);
  for (QueueId queue : poll_.expired)
    ports_.on_queue_unused(queue);
  auto append = [](auto& to, const auto& from) { to.insert(to.end(), from.begin(), from.end()); };
  append(needs_.consumed, poll_.needs.consumed);
  append(needs_.marks, poll_.needs.marks);
  append(needs_.touches, poll_.needs.touches);
  append(needs_.untouches, poll_.needs.untouches);
  append(needs_.lapses, poll_.needs.lapses);
  append(needs_.expels, poll_.needs.expels);
  append(needs_.returns, poll_.needs.returns);
  append(needs_.reads, poll_.needs.reads);
  append(needs_.uses, poll_.needs.uses);
  if (!to_read_.empty()) ports_.read_entries(std::exchange(to_read_, {}));
}

void QueueHost::answer_consume(const queue::ConsumeAnswer& answer) {
  Stream* stream = find_stream(answer.session);
  if (stream == nullptr) return;
  auto asked = stream->consumes.find(answer.number);
  if (asked == stream->consumes.end()) return;
  queue::ConsumeReply said{answer.number, std::nullopt, answer.next, answer.seniority};
  if (answer.verdict == queue::ConsumeVerdict::queue_gone)
    said.error = Error{ReplyCode::not_found, "no queue"};
  else if (answer.verdict == queue::ConsumeVerdict::exclusive_use)
    said.error = Error{ReplyCode::access_refused, "queue in exclusive use"};
  reply(*stream, stream->stream.epoch(), asked->second, said);
  stream->consumes.erase(asked);
}

void QueueHost::answer_get(const queue::GetAnswer& answer) {
  Stream* stream = find_stream(answer.session);
  if (stream == nullptr) return;
  session::RequestId id(answer.request.origin.tag);
  if (answer.verdict == queue::GetVerdict::message && answer.handout)
    return hand_out(*answer.handout, id, answer.ready_left);
  queue::GetReply said;
  said.origin = answer.request.origin;
  if (answer.verdict == queue::GetVerdict::queue_gone)
    said.error = queue_gone(answer.request.queue);
  else if (answer.verdict == queue::GetVerdict::locked)
    said.error = queue_locked(catalog_->queue(answer.request.queue));
  reply(*stream, stream->stream.epoch(), id, said);
}

void QueueHost::hand_out(const queue::Handout& handout, session::RequestId get,
                         std::uint64_t ready_left) {
  Stream* stream = find_stream(handout.session);
  if (stream == nullptr) return;
  PendingDelivery pending;
  queue::Delivery& delivery = pending.delivery;
  delivery.consumer = handout.consumer;
  delivery.queue = handout.queue;
  delivery.held = handout.held;
#ifdef WARREN_MUTATION_DROP_DISPATCH_MARK
  delivery.redelivered = false;
#else
  delivery.redelivered = handout.redelivered;
#endif
  delivery.delivery_count = handout.delivery_count;
  delivery.acquired_count = handout.acquired_count;
  delivery.offset = handout.offset;
  pending.get = get;
  pending.ready_left = ready_left;
  if (const auto* parts = state_.machine().large_bodies().parts_of(handout.held.message))
    delivery.parts = *parts;
  pending.wanted = want(handout.held.message.entry);
  if (delivery.parts.size() == 1 && delivery.parts[0].size <= joined_octets)
    pending.part = want(delivery.parts[0].at.entry);
  const bool at_hand = pending.arrived() && cache_.is_recent(handout.held.message.entry);
  const Sequence sequence{handout.queue, handout.offset ? handout.consumer : ConsumerNumber()};
  stream->outbox.push(sequence, at_hand ? CameFrom::log : CameFrom::disk, std::move(pending));
  if (handout.offset) read_ahead(handout);
}

// Whoever reads old messages finds the next ones read already, however small his prefetch.
void QueueHost::read_ahead(const queue::Handout& handout) {
  constexpr std::size_t messages_ahead = 8;
  const EntryIndex entry = handout.held.message.entry;
  if (std::exchange(read_ahead_of_, entry) == entry || cache_.is_recent(entry)) return;
  std::vector<queue::Message> next;
  state_.machine().find(handout.queue)->messages.read(handout.offset->next(), messages_ahead, next);
  for (const queue::Message& message : next)
    if (wanted_.size() < config_.reads / 2) want(message.id.entry);
}

void QueueHost::send_deliveries(Stream& stream, Deliveries& deliveries) {
  if (deliveries.deliveries.empty()) return;
  stream.stream.send_event(encode_event(std::exchange(deliveries, {})));
}

// What a get was given is gone, with its queue as a rule: the asker must not wait for it.
void QueueHost::answer_lost_get(Stream& stream, const PendingDelivery& pending) {
  queue::GetReply said;
  if (state_.machine().find(pending.delivery.queue) == nullptr)
    said.error = queue_gone(pending.delivery.queue);
  reply(stream, stream.stream.epoch(), pending.get, said);
}

bool QueueHost::is_wanted(Stream& stream, const PendingDelivery& pending,
                          const queue::Content& content) {
  const queue::Consumer* reader =
      dispatcher_.readers().consumer_of(stream.stream.session(), pending.delivery.consumer);
  return reader == nullptr ||
         (matches(*reader->reading, content) && stream.filters.match(*reader, content));
}

// The next turn begins with the stream after the one that was cut short.
void QueueHost::flush_all(CameFrom from, std::size_t& left) {
  SessionId& flushed = flushed_[from];
  auto at = streams_.upper_bound(flushed);
  for (std::size_t i = 0; i < streams_.size(); ++i, ++at) {
    if (at == streams_.end()) at = streams_.begin();
    flushed = at->first;
    left -= std::min(left, flush(*at->second, from, left));
    if (left > 0) continue;
    more_ = true;
    return;
  }
}

// As far as the contents are there, until `limit` octets are looked through, by filters too.
// Returns how many were.
std::size_t QueueHost::flush(Stream& stream, CameFrom from, std::size_t limit) {
  Deliveries batch;
  std::size_t seen = 0;
  std::size_t bytes = 0;
  while (seen < limit) {
    std::optional<PendingDelivery> pending = stream.outbox.take(from);
    if (!pending) break;
    const bool whole = !pending->wanted || complete(stream, *pending, batch);
    const std::size_t octets = pending->delivery.content.size();
    seen += octets + stream.filters.take_judged();
    if (!whole) continue;
    if (pending->get || pending->cancelled) {
      send_deliveries(stream, batch);
      bytes = 0;
      answer(stream, std::move(*pending));
      continue;
    }
    bytes += octets;
    batch.deliveries.push_back(std::move(pending->delivery));
    if (bytes < config_.event_bytes) continue;
    send_deliveries(stream, batch);
    bytes = 0;
  }
  send_deliveries(stream, batch);
  more_ = more_ || (from == CameFrom::disk && stream.outbox.has_recent());
  return seen;
}

// With its content. False: there is nothing to deliver; who is to know was told, behind `batch`.
bool QueueHost::complete(Stream& stream, PendingDelivery& pending, Deliveries& batch) {
  const SessionId session = stream.stream.session();
  queue::Delivery& delivery = pending.delivery;
  const queue::Content* content = content_at(pending.wanted->contents, delivery.held.message.slot);
  const queue::Content* part =
      pending.part ? content_at(pending.part->contents, delivery.parts[0].at.slot) : nullptr;
  const bool lost = content == nullptr || (pending.part && part == nullptr);
  if (!lost) delivery.content = part != nullptr ? joined(part->body, *content) : *content;
  if (delivery.offset && (lost || !is_wanted(stream, pending, *content))) {
    const auto read_on =
        dispatcher_.readers().pass_over(session, delivery.consumer, *delivery.offset);
    more_ = true;
    if (!read_on) return false;
    send_deliveries(stream, batch);
    stream.stream.send_event(encode_event(*read_on));
    return false;
  }
  if (lost) {
    if (pending.get)
      answer_lost_get(stream, pending);
    else
      dispatcher_.on_taken(session, delivery.consumer, 1);
    return false;
  }
  if (delivery.offset) {
    delivery.number = dispatcher_.readers().number_delivery(session, delivery.consumer);
    if (delivery.number == 0) {  // its consumer is gone
      delivery.content = {};
      return false;
    }
  }
  delivery.entry_term = pending.wanted->contents->term;
  if (part != nullptr) delivery.parts.clear();
  return true;
}

// What goes by itself: a get's message, a receipt, or a notice.
void QueueHost::answer(Stream& stream, PendingDelivery pending) {
  if (pending.cancelled) {
    stream.stream.send_event(encode_event(queue::ConsumerCancelled{pending.delivery.consumer}));
    return;
  }
  if (pending.receipt) return reply(stream, stream.stream.epoch(), pending.get, CancelReply{});
  queue::GetReply said;
  said.ready_left = pending.ready_left;
  said.delivery = std::move(pending.delivery);
  reply(stream, stream.stream.epoch(), pending.get, said);
}

}  // namespace warren::replica
