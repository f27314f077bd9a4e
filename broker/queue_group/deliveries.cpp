#include "broker/queue_group/deliveries.h"

#include <algorithm>
#include <utility>

#include "broker/queue/dispatcher_readers.h"

namespace warren::queue_group {

namespace {

// A message is as much work as copying so many octets.
constexpr std::size_t octets_a_message = 128;

queue::Content joined(std::string_view part, const queue::Content& end) {
  using Kept = std::pair<std::string, std::shared_ptr<const void>>;
  auto owner = std::make_shared<const Kept>(std::string(part).append(end.body), end.owner);
  queue::Content whole = end;
  whole.body = owner->first;
  whole.owner = std::move(owner);
  return whole;
}

}  // namespace

// Deliveries that go to one session as one event. Whatever else is sent goes behind them.
class Deliveries::Parcel {
 public:
  Parcel(session::HostStream& stream, const LeaderConfig& config)
      : stream_(stream), config_(config) {}

  void add(Pending& pending) {
    const EntryContents* entry = pending.wanted->contents.get();
    if (std::exchange(last_entry_, entry) != entry) entry_octets_ += entry->bytes;
    octets_ += pending.delivery.content.size() + sizeof(queue::Content);
    if (packed_.deliveries.size() == 1) packed_.deliveries.reserve(config_.poll_step);
    packed_.deliveries.push_back(std::move(pending.delivery));
    if (octets_ >= config_.event_bytes) send();
  }
  void tell(const StreamEvent& event) {
    send();
    stream_.send_event(encode_event(event));
  }
  void reply(session::RequestId id, const StreamReply& reply) {
    send();
    stream_.reply(stream_.epoch(), id, encode_reply(reply), false);
  }
  // Values keep their whole entries alive for as long as the consumer takes, so a few messages of
  // large entries are copied all the same.
  void send() {
    if (packed_.deliveries.empty()) return;
    if (stream_.session().node == config_.self && entry_octets_ <= most_waste * octets_)
      stream_.send_event({}, StreamEvent(std::exchange(packed_, {})));
    else
      stream_.send_event(encode_event(std::exchange(packed_, {})));
    octets_ = entry_octets_ = 0;
    last_entry_ = nullptr;
  }

 private:
  static constexpr std::size_t most_waste = 8;

  session::HostStream& stream_;
  const LeaderConfig& config_;
  HandedOut packed_;
  std::size_t octets_ = 0, entry_octets_ = 0;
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
  Pending pending{{}, contents_.want(handout.held.message.entry), get, ready_left};
  queue::Delivery& delivery = pending.delivery;
  delivery.consumer = handout.consumer;
  delivery.queue = handout.queue;
  delivery.held = handout.held;
  delivery.redelivered = handout.redelivered;
  delivery.delivery_count = handout.delivery_count;
  delivery.acquired_count = handout.acquired_count;
  delivery.offset = handout.offset;
  if (const auto* parts = group_.machine().large_bodies().parts_of(handout.held.message))
    delivery.parts = *parts;
  if (delivery.parts.size() == 1 && delivery.parts[0].size <= joined_octets)
    pending.part = contents_.want(delivery.parts[0].at.entry);
  const bool recent = pending.wanted->recent;
  const CameFrom from = recent && pending.arrived() ? CameFrom::log : CameFrom::disk;
  const Sequence sequence{handout.queue, handout.offset ? handout.consumer : ConsumerNumber()};
  to->outbox.push(sequence, from, std::move(pending));
  if (handout.offset && !recent) read_ahead(handout);
}

// A reader of old messages finds the next ones read already, however small its prefetch.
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

void Deliveries::add_receipt(const Asker& asker, QueueId queue) {
  if (Recipient* to = recipient(asker.session))
    to->outbox.push({queue, {}}, CameFrom::log, {.request = asker.id});
}

void Deliveries::forget(SessionId session, ConsumerNumber consumer) {
  if (Recipient* to = recipient(session)) to->filters.forget(consumer);
}

// The next turn begins with the session after the one that was cut short.
bool Deliveries::flush(CameFrom from, std::size_t& left) {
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

// As far as the contents are there, until `limit` octets are looked through, by filters too.
// Returns how many were.
std::size_t Deliveries::flush(SessionId session, Recipient& to, CameFrom from, std::size_t limit) {
  Parcel parcel(streams_.find(session)->end, group_.config);
  std::size_t seen = 0;
  while (seen < limit) {
    std::optional<Pending> pending = to.outbox.take(from);
    if (!pending) break;
    bool filled = pending->wanted && fill(*pending);
    if (pending->wanted && pending->delivery.content.size() == 0)
      filled = !note_lost(pending->delivery, filled) && filled;
    seen += std::max(pending->delivery.content.size(), octets_a_message);
    if (pending->request || !pending->wanted)
      answer(*pending, filled, parcel);
    else if (pending->delivery.offset)
      send_to_reader(session, to, *pending, filled, parcel);
    else if (filled)
      parcel.add(*pending);
    else
      dispatcher_.on_taken(session, pending->delivery.consumer, 1);
    more_ |= !filled;
    seen += to.filters.take_judged();
  }
  parcel.send();
  more_ |= from == CameFrom::disk && to.outbox.has_recent();
  return seen;
}

// False: the message is gone.
bool Deliveries::fill(Pending& pending) {
  queue::Delivery& delivery = pending.delivery;
  const queue::Content* content = pending.wanted->at(delivery.held.message.slot);
  const queue::Content* part = pending.part ? pending.part->at(delivery.parts[0].at.slot) : nullptr;
  if (content == nullptr || (pending.part && part == nullptr)) return false;
  delivery.content = part != nullptr ? joined(part->body, *content) : *content;
  delivery.entry_term = pending.wanted->contents->term;
  if (part != nullptr) delivery.parts.clear();
  return true;
}

// True: its queue has it, though its entry is gone or trimmed. A stream's reader passes it over.
bool Deliveries::note_lost(const queue::Delivery& delivery, bool filled) {
  const queue::QueueRecord* record = group_.machine().find(delivery.queue);
  const auto message = record ? record->messages.find(delivery.held.message) : std::nullopt;
  if (!message || (filled && (message->octets() == 0 || !delivery.parts.empty()))) return false;
  if (!record->stream)
    lost_.expels.push_back({delivery.queue, queue::DeathReason::expired, {message->id}});
  return true;
}

void Deliveries::send_to_reader(SessionId session, Recipient& to, Pending& pending, bool filled,
                                Parcel& parcel) {
  queue::Delivery& delivery = pending.delivery;
  queue::Dispatcher::Readers readers = dispatcher_.readers();
  const queue::Consumer* reader = readers.consumer_of(session, delivery.consumer);
  if (filled && (reader == nullptr || (matches(*reader->reading, delivery.content) &&
                                       to.filters.match(*reader, delivery.content)))) {
    delivery.number = readers.number_delivery(session, delivery.consumer);
    if (delivery.number != 0) parcel.add(pending);  // else its consumer is gone
    return;
  }
  more_ = true;
  if (const auto read_on = readers.pass_over(session, delivery.consumer, *delivery.offset))
    parcel.tell(*read_on);
}

void Deliveries::answer(Pending& pending, bool filled, Parcel& parcel) {
  if (!pending.request) return parcel.tell(queue::ConsumerCancelled{pending.delivery.consumer});
  if (!pending.wanted) return parcel.reply(pending.request, CancelReply{});
  queue::GetReply said;
  if (filled) {
    said.ready_left = pending.ready_left;
    said.delivery = std::move(pending.delivery);
  } else if (group_.machine().find(pending.delivery.queue) == nullptr) {
    said.error = reconciler_.gone(pending.delivery.queue);
  }
  parcel.reply(pending.request, said);
}

}  // namespace warren::queue_group
