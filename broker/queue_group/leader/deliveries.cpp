#include "broker/queue_group/leader/deliveries.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/level_6.h"
#include "broker/queue/stream/stream_readers.h"
#include "broker/queue_group/annotated_content.h"

namespace warren::queue_group {

namespace {

// The minimum cost of a message: handling one takes as long as copying this many bytes.
constexpr std::size_t min_message_cost_bytes = 128;
// A group grows in bursts of a few entries, which the following turns use up.
constexpr std::size_t max_exempt_delivery_bytes = 4u << 20;

queue::Content joined(std::string_view part, const queue::Content& end) {
  using Kept = std::pair<std::string, std::shared_ptr<const void>>;
  auto owner = std::make_shared<const Kept>(std::string(part).append(end.body), end.owner);
  queue::Content whole = end;
  whole.body = owner->first;
  whole.owner = std::move(owner);
  return whole;
}

}  // namespace

// Collects deliveries to one session into a single event. They are flushed before any other event
// or reply, to preserve order.
class Deliveries::EventBuilder {
 public:
  EventBuilder(session::HostStream& stream, const Outbox<Pending>& outbox,
               const LeaderConfig& config)
      : stream_(stream), outbox_(outbox), config_(config) {}

  void add(Pending& pending) {
    const EntryContents* entry = pending.wanted->contents.get();
    if (std::exchange(last_entry_, entry) != entry) entry_bytes_ += entry->bytes;
    const std::size_t bytes = pending.delivery.content.size() + sizeof(queue::Content);
    bytes_ += bytes;
    if (packed_.deliveries.empty())
      packed_.deliveries.reserve(1 + std::min(outbox_.recent_count(), config_.event_bytes / bytes));
    packed_.deliveries.push_back(std::move(pending.delivery));
    if (bytes_ >= config_.event_bytes) send();
  }
  void send_event(const StreamEvent& event) {
    send();
    stream_.send_event(encode_event(event));
  }
  void reply(session::RequestId id, const StreamReply& reply) {
    send();
    stream_.reply(stream_.epoch(), id, encode_reply(reply), false);
  }
  // Deliveries passed by value keep their whole log entries in memory until the consumer takes
  // them. So even for a local session they are copied if they are a small share of their entries.
  void send() {
    if (packed_.deliveries.empty()) return;
    if (stream_.session().node == config_.self && entry_bytes_ <= max_waste_factor * bytes_)
      stream_.send_event({}, StreamEvent(std::exchange(packed_, {})));
    else
      stream_.send_event(encode_event(std::exchange(packed_, {})));
    bytes_ = entry_bytes_ = 0;
    last_entry_ = nullptr;
  }

 private:
  static constexpr std::size_t max_waste_factor = 8;

  session::HostStream& stream_;
  const Outbox<Pending>& outbox_;
  const LeaderConfig& config_;
  HandedOut packed_;
  std::size_t bytes_ = 0, entry_bytes_ = 0;
  const EntryContents* last_entry_ = nullptr;
};

Deliveries::Recipient* Deliveries::recipient(SessionId session) {
  if (const auto known = recipients_.find(session); known != recipients_.end())
    return &known->second;
  return streams_.find(session) == nullptr ? nullptr : &recipients_[session];
}

void Deliveries::add(const queue::Handout& handout, session::RequestId get,
                     std::uint64_t ready_left) {
  Recipient* to = recipient(handout.session);
  if (to == nullptr) return;
  Pending pending{{}, contents_.want(handout.place.entry), handout.place.slot, get, ready_left};
  queue::Delivery& delivery = pending.delivery;
  delivery.consumer = handout.consumer;
  delivery.queue = handout.queue;
  delivery.held = handout.held;
  delivery.redelivered = handout.redelivered;
  delivery.delivery_count = handout.delivery_count;
  delivery.acquired_count = handout.acquired_count;
  delivery.offset = handout.offset;
  if (handout.is_numbered) delivery.number = handout.ordinal.next().value;
  if (const auto* parts = group_.machine().large_bodies().parts_of(handout.held.message))
    delivery.parts = *parts;
  if (delivery.parts.size() == 1 && delivery.parts[0].size <= max_inline_part_bytes)
    pending.part = contents_.want(delivery.parts[0].at.entry);
  const bool recent = pending.wanted->recent;
  const CameFrom from = recent && pending.arrived() ? CameFrom::log : CameFrom::disk;
  const Sequence sequence{handout.queue, handout.offset ? handout.consumer : ConsumerNumber()};
  to->outbox.push(sequence, from, std::move(pending));
  if (handout.offset && !recent) read_ahead(handout);
}

// Prefetches the next entries for a consumer that reads old messages of a stream queue, so that it
// does not wait for the disk however small its prefetch count is.
void Deliveries::read_ahead(const queue::Handout& handout) {
  constexpr std::size_t messages_ahead = 8;
  const EntryIndex entry = handout.held.message.entry;
  if (std::exchange(read_ahead_of_, entry) == entry) return;
  std::vector<queue::Message> next;
  group_.machine().find(handout.queue)->messages.read(handout.offset->next(), messages_ahead, next);
  for (const queue::Message& message : next)
    if (contents_.reading() < group_.config.reads / 2) contents_.want(message.id.entry);
}

void Deliveries::add(const queue::CancelNotice& notice) {
  forget(notice.session, notice.number);
  if (Recipient* to = recipient(notice.session))
    to->outbox.push({notice.queue, {}}, CameFrom::log, {.delivery = {.consumer = notice.number}});
}

void Deliveries::add_receipt(const Requester& requester, QueueId queue) {
  if (Recipient* to = recipient(requester.session))
    to->outbox.push({queue, {}}, CameFrom::log, {.request = requester.id});
}

void Deliveries::add_status(const Requester& requester, const queue::Consumer& consumer,
                            const queue::LinkStatus& status) {
  const Sequence sequence{consumer.queue, consumer.reading ? consumer.number : ConsumerNumber()};
  if (Recipient* to = recipient(requester.session))
    to->outbox.push(
        sequence, CameFrom::log,
        {.request = requester.id, .status = std::make_unique<queue::LinkStatus>(status)});
}

void Deliveries::on_regrouped(QueueId queue) {
  const queue::QueueRecord* record = group_.machine().find(queue);
  if (record == nullptr || record->stream) return;
  for (auto& [session, to] : recipients_)
    to.outbox.for_each_unread({queue, {}}, [&](Pending& pending) {
      const auto message = record->messages.find(pending.delivery.held.message);
      if (!message) return;
      const MessageId place = record->place_of(*message);
      pending.wanted = contents_.want(place.entry);
      pending.slot = place.slot;
    });
}

void Deliveries::forget(SessionId session, ConsumerNumber consumer) {
  if (Recipient* to = recipient(session)) to->filters.forget(consumer);
}

bool Deliveries::empty() const {
  return std::ranges::all_of(recipients_, [](const auto& to) { return to.second.outbox.empty(); });
}

bool Deliveries::may_have_unsent(QueueId queue) const {
  return std::ranges::any_of(
      recipients_, [queue](const auto& to) { return to.second.outbox.may_have({queue, {}}); });
}

bool Deliveries::has_unsent(QueueId queue) const {
  const auto is_of_queue = [queue](const Pending& pending) {
    return pending.wanted && pending.delivery.queue == queue;
  };
  return std::ranges::any_of(recipients_,
                             [&](const auto& to) { return to.second.outbox.any_of(is_of_queue); });
}

bool Deliveries::flush(CameFrom from, std::size_t& left) {
  if (from != CameFrom::disk) return flush_sessions(from, left);
  const std::size_t grown = contents_.take_applied_bytes();
  if (is_held_back_) exempt_bytes_ = std::min(exempt_bytes_ + grown, max_exempt_delivery_bytes);
  std::size_t unused = left + exempt_bytes_;
  const bool more = flush_sessions(from, unused);
  left = std::min(left, unused);
  exempt_bytes_ = unused - left;
  is_held_back_ = unused == 0;
  return more;
}

// Round-robin: the next turn starts with the session after the one that exhausted the budget.
bool Deliveries::flush_sessions(CameFrom from, std::size_t& left) {
  more_ = false;
  SessionId& flushed = flushed_[from];
  auto at = recipients_.upper_bound(flushed);
  for (std::size_t i = 0; i < recipients_.size(); ++i, ++at) {
    if (at == recipients_.end()) at = recipients_.begin();
    flushed = at->first;
    left -= std::min(left, flush(at->first, at->second, from, left));
    if (left == 0) return true;
  }
  return more_;
}

// Sends the deliveries whose contents have arrived, until `limit` bytes have been processed,
// including the work of filters. Returns the number of bytes processed.
std::size_t Deliveries::flush(SessionId session, Recipient& to, CameFrom from, std::size_t limit) {
  EventBuilder builder(streams_.find(session)->end, to.outbox, group_.config);
  std::size_t seen = 0;
  while (seen < limit) {
    std::optional<Pending> pending = to.outbox.take(from);
    if (!pending) break;
    bool filled = pending->wanted && fill(*pending);
    if (pending->wanted && pending->delivery.content.size() == 0)
      filled = !note_lost(pending->delivery, filled) && filled;
    seen += std::max(pending->delivery.content.size(), min_message_cost_bytes);
    if (pending->request || !pending->wanted)
      answer(*pending, filled, builder);
    else if (pending->delivery.offset)
      send_to_reader(session, to, *pending, filled, builder);
    else if (filled)
      builder.add(*pending);
    else
      dispatcher_.on_not_sent(session, pending->delivery.consumer);
    more_ |= !filled;
    seen += to.filters.take_judged();
  }
  builder.send();
  more_ |= from == CameFrom::disk && to.outbox.has_recent();
  return seen;
}

// Copies the content into the delivery. Returns false if the message has been deleted.
bool Deliveries::fill(Pending& pending) const {
  queue::Delivery& delivery = pending.delivery;
  const queue::Content* content = pending.wanted->at(pending.slot);
  const queue::Content* part = pending.part ? pending.part->at(delivery.parts[0].at.slot) : nullptr;
  if (content == nullptr || (pending.part && part == nullptr)) return false;
  delivery.content = part != nullptr ? joined(part->body, *content) : *content;
  annotate(delivery.content,
           group_.machine().annotations().find(delivery.queue, delivery.held.message));
  delivery.entry_term = pending.wanted->contents->term;
  if (part != nullptr) delivery.parts.clear();
  return true;
}

// Returns true if the message is still in its queue although its entry was deleted or trimmed. Such
// a message is dropped, except from a stream queue, whose consumers skip it.
bool Deliveries::note_lost(const queue::Delivery& delivery, bool filled) {
  const queue::QueueRecord* record = group_.machine().find(delivery.queue);
  const auto message = record ? record->messages.find(delivery.held.message) : std::nullopt;
  if (!message || (filled && (message->octets() == 0 || !delivery.parts.empty()))) return false;
  const auto reason = reconciler_.snapshot().allows(catalog::level_6) ? queue::DeathReason::damaged
                                                                      : queue::DeathReason::expired;
  if (!record->stream) lost_.drops.push_back({delivery.queue, reason, {message->id}});
  return true;
}

void Deliveries::send_to_reader(SessionId session, Recipient& to, Pending& pending, bool filled,
                                EventBuilder& builder) {
  queue::Delivery& delivery = pending.delivery;
  queue::StreamReaders& readers = dispatcher_.readers();
  const queue::Consumer* reader = readers.consumer_of(session, delivery.consumer);
  if (filled &&
      (reader == nullptr || (matches(*reader->reading, delivery.content) &&
                             to.filters.match(*reader, delivery.content, group_.wall_time)))) {
    delivery.number = readers.number_delivery(session, delivery.consumer);
    if (delivery.number != 0) builder.add(pending);  // 0: the consumer no longer exists
    return;
  }
  more_ = true;
  if (const auto read_on = readers.pass_over(session, delivery.consumer, *delivery.offset))
    builder.send_event(*read_on);
}

void Deliveries::answer(Pending& pending, bool filled, EventBuilder& builder) {
  if (!pending.request)
    return builder.send_event(queue::ConsumerCancelled{pending.delivery.consumer});
  if (pending.status) return builder.reply(pending.request, LinkReply{*pending.status});
  if (!pending.wanted) return builder.reply(pending.request, CancelReply{});
  queue::GetReply response;
  if (filled) {
    response.ready_left = pending.ready_left;
    response.delivery = std::move(pending.delivery);
  } else if (group_.machine().find(pending.delivery.queue) == nullptr) {
    response.error = reconciler_.gone(pending.delivery.queue);
  }
  builder.reply(pending.request, response);
}

}  // namespace warren::queue_group
