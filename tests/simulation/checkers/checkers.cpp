#include "tests/simulation/checkers/checkers.h"

#include <fmt/format.h>

#include <algorithm>

namespace warren::simulation {
namespace {
// Handouts whose content was still being read when their stream broke.
constexpr std::uint64_t taken_back = 64;

// Messages of one publisher are handed out in order if they have the same one.
std::uint8_t row_of(QueueKind kind, const Key& key) {
  if (kind == QueueKind::priorities) return priority_of(key.sequence);
  if (is_ordered(kind)) return order_key_of(key.sequence);
  return kind == QueueKind::selective ? key.sequence % 2 : 0;
}
}  // namespace

void Checkers::check_raft(GroupId group) {
  for (const std::string& what : raft_[group].violations())
    world_.violation(fmt::format("raft, group {}: {}", group, what));
}

void Checkers::on_append(GroupId group, const raft::Entry& entry, raft::Term previous) {
  raft_[group].observe_entry(entry, previous);
  check_raft(group);
}

void Checkers::on_entry(NodeId, GroupId group, const raft::Entry& entry, raft::Term current) {
  raft_[group].observe_applied(entry, current);
  check_raft(group);
}

void Checkers::on_leader(GroupId group, raft::Term term, raft::MemberId member, raft::Index last,
                         const std::function<std::optional<raft::Term>(raft::Index)>& term_at) {
  raft_[group].observe_leader(term, member, last, term_at);
  check_raft(group);
}

void Checkers::note_contents(GroupId group, const queue_group::QueueApplied& applied,
                             Stamp before) {
  for (const auto& [entry, contents] : applied.contents) {
    transactions.on_entry(group, entry, *contents);
    order.on_entry(group, entry, *contents);
    for (std::size_t slot = 0; slot < contents->messages.size(); ++slot) {
      const std::pair place(group, MessageId{entry, Slot(static_cast<std::uint32_t>(slot))});
      keys_.try_emplace(place, Key::parse(contents->messages[slot].body));
      not_before_.try_emplace(place, before);
      timed.on_committed(group, keys_[place], place.second);
      if (contents->messages[slot].dead_letter) letters_.insert(place);
    }
  }
}

// A dead letter comes at least once: twice where a leader was lost on the way.
void Checkers::on_gone(GroupId group, const Key& key, MessageId message) {
  if (!is_letter(group, message)) return;
  if (arrived_.insert(key).second) return;
  ++world_.tally["dead letter twice"];
  if (world_.calm)
    world_.violation(
        fmt::format("dead letter {}:{} came twice without need", key.publisher, key.sequence));
}

void Checkers::check_delay(GroupId group, const queue::Delivery& delivery, Stamp now) {
  const auto place = std::pair(group, delivery.held.message);
  const auto delay = delays_.find({keys_[place], delivery.queue});
  if (delay == delays_.end() || changes.was_made_ready({group, delivery.queue, place.second}))
    return;
  ++world_.tally["delayed"];
  if (now < not_before_[place].next(delay->second))
    world_.violation(fmt::format("queue {}: {}:{} is handed out before its time", delivery.queue,
                                 delay->first.first.publisher, delay->first.first.sequence));
}

// It was delivered never, or was; it is lost in no case. But the reason must be the queue's own,
// and the time.
void Checkers::check_death(GroupId group, const queue::Death& death) {
  static const char* const names[] = {"rejected", "expired", "dropped", "failed too often"};
  const auto& [queue, ordinal, message] = death.message;
  if (!settled_.insert({group, queue, message}).second) return;
  died_.insert({group, queue, message});
  ++world_.tally[names[static_cast<int>(death.reason)]];
  const QueueKind kind = kinds_[queue];
  const Key key = keys_[{group, message}];
  if (!is_letter(group, message)) ids_.try_emplace({key, queue}, message);
  if (kind == QueueKind::dead_letters && !is_letter(group, message)) buried_.insert(key);
  on_gone(group, key, message);
  if (death.reason == queue::DeathReason::expired && timed.on_expired(key)) return;
  if (!may_die(kind, death.reason))
    world_.violation(fmt::format("queue {}: {}:{} of it {}", queue, key.publisher, key.sequence,
                                 names[static_cast<int>(death.reason)]));
}

// A deleted message is not lost, and no consumer may hold it or get it again.
void Checkers::on_changed(GroupId group, const queue::ChangedMessage& changed) {
  changes.on_applied(group, changed);
  const auto& [queue, ordinal, message] = changed.message;
  if (changed.result != queue::ChangeResult::deleted ||
      !settled_.insert({group, queue, message}).second)
    return;
  died_.insert({group, queue, message});
  const Key key = keys_[{group, message}];
  if (!is_letter(group, message)) ids_.try_emplace({key, queue}, message);
  on_gone(group, key, message);
}

void Checkers::on_applied(GroupId group, const queue_group::QueueApplied& applied, Stamp before) {
  note_contents(group, applied, before);
  for (const SessionId session : applied.queues.ended)
    ended_.emplace(group, session);
  for (const queue::Death& death : applied.queues.died)
    check_death(group, death);
  for (const queue::ChangedMessage& changed : applied.queues.changed_messages)
    on_changed(group, changed);
  std::set<MessageId> dead;
  for (const queue::Death& death : applied.queues.died)
    dead.insert(death.message.message);
  for (const queue::MessageRef& ref : applied.queues.settled) {
    Place place{group, ref.queue, ref.message};
    const bool fresh = settled_.insert(place).second;
    if (fresh) on_gone(group, keys_[{group, ref.message}], ref.message);
    if (fresh && kinds_[ref.queue] == QueueKind::transactional) transactions.on_settled(place);
    if (fresh && world_.trace)
      world_.note(fmt::format("settled in group {}: {}.{} of queue {}", group, ref.message.entry,
                              ref.message.slot, ref.queue));
    if (!delivered_.contains(place) && !dead.contains(ref.message) && !changes.was_deleted(place))
      world_.violation(fmt::format("group {} queue {}: message {}.{} was settled, never delivered",
                                   group, ref.queue, ref.message.entry, ref.message.slot));
  }
}

void Checkers::on_state(GroupId group, const queue::Machine& machine) {
  credit.on_state(machine);
  for (const auto& [queue, kind] : kinds_) {
    const bool watched = kind == QueueKind::fills || kind == history_kind;
    const queue::QueueRecord* record = watched ? machine.find(queue) : nullptr;
    if (record == nullptr) continue;
    if (kind == QueueKind::fills) {
      check_length(*record);
      continue;
    }
    record->messages.for_each([&, id = queue](const queue::Message& message) {
      histories.on_kept(id, message.ordinal, keys_[{group, message.id}]);
      return true;
    });
  }
}

void Checkers::on_lowered(GroupId group, Term term, const queue::QueueRecord* record) {
  if (record == nullptr) return;
  ++world_.tally["dispatch mark lowered"];
  record->messages.for_each([&](const queue::Message& message) {
    const auto handed = handed_out_.find({group, record->id, message.id});
    if (handed != handed_out_.end() && handed->second.newest.term == term &&
        !credit.is_unseen(record->id, message.id) &&
        message.ordinal >= record->messages.mark(queue::level_of(message.ordinal)).committed)
      world_.violation(fmt::format("queue {}: {}.{} was handed out above its lowered mark",
                                   record->id, message.id.entry, message.id.slot));
    return !world_.failed();
  });
}

// Nothing comes back to a queue from which nobody takes.
void Checkers::check_length(const queue::QueueRecord& record) {
  if (draining_ || record.messages.size() < full_length) return;
  ++world_.tally["full queue"];
  if (record.messages.size() > full_length)
    world_.violation(fmt::format("queue {} holds {} messages, and may hold {}", record.id,
                                 record.messages.size(), full_length));
}

void Checkers::on_confirm(const Key& key, QueueId queue) {
  if (kinds_[queue] == history_kind) return histories.on_confirm(queue, key);
  confirmed_.insert({key, queue});
  if (after_confirm) after_confirm(key, queue);
}

void Checkers::check_redelivered(const Place& place, const queue::Delivery& delivery) {
  bool before = delivered_.contains(place) && !credit.is_unseen(delivery);
  credit.on_delivery(delivery);
  if (before && !delivery.redelivered)
    world_.violation(fmt::format("queue {}: message {}.{} came again without the flag",
                                 delivery.queue, delivery.held.message.entry,
                                 delivery.held.message.slot));
}

void Checkers::on_handout(GroupId group, SessionId session, const queue::Delivery& delivery,
                          Stamp now) {
  if (paused.contains(delivery.queue))
    world_.violation(fmt::format("queue {} delivers while it is paused", delivery.queue));
  if (delivery.offset) {  // held by nobody, and read as often as anybody likes
    if (world_.trace)
      world_.note(fmt::format("consumer {} is handed offset {} of stream {}", delivery.consumer,
                              *delivery.offset, delivery.queue));
    return;
  }
  check_delay(group, delivery, now);
  Place place{group, delivery.queue, delivery.held.message};
  if (settled_.contains(place))
    world_.violation(fmt::format("queue {}: message {}.{} is handed out after its settle committed",
                                 delivery.queue, delivery.held.message.entry,
                                 delivery.held.message.slot));
  const CheckoutId checkout = delivery.held.checkout;
  auto [sent, fresh] = handed_out_.try_emplace(place, Handouts{checkout, checkout});
  bool before = !fresh;
  if (before) ++world_.tally["message handed out again"];
  // A leader's first handout may wait for the disk, while its later ones reach other sessions.
  const auto [oldest, newest, all_flagged, holder] = sent->second;
  const bool is_first = all_flagged && checkout < oldest && checkout.term == newest.term;
  sent->second = {std::min(oldest, checkout), std::max(newest, checkout),
                  all_flagged && delivery.redelivered, checkout < newest ? holder : session};
  if (world_.trace)
    world_.note(fmt::format("handed out {}.{} of queue {} by checkout {}.{}{}",
                            delivery.held.message.entry, delivery.held.message.slot, delivery.queue,
                            delivery.held.checkout.term, delivery.held.checkout.counter,
                            delivery.redelivered ? ", flagged" : ""));
  if (before && !is_first && !delivery.redelivered && !credit.is_unseen(delivery))
    world_.violation(fmt::format("queue {}: message {}.{} is handed out again without the flag",
                                 delivery.queue, delivery.held.message.entry,
                                 delivery.held.message.slot));
  if (before || !delivery.redelivered) return;
  // Only marked by a former leader, or taken back before it was sent: within a stride a term.
  ++world_.tally["flag without need"];
  // All that stand before the farthest that any consumer wanted.
  if (kinds_[delivery.queue] == QueueKind::selective) return;
  std::uint64_t& needless = needless_[{delivery.queue, delivery.held.checkout.term}];
  const std::uint64_t marks =
      kinds_[delivery.queue] == QueueKind::priorities ? highest_priority + 1 : 1;
  if (++needless > marks * stride_ + taken_back)
    world_.violation(fmt::format("queue {}: {} messages carry the flag in term {} without need",
                                 delivery.queue, needless, delivery.held.checkout.term));
}

void Checkers::check_order(const Place& place, const Key& key, const queue::Delivery& delivery) {
  if (delivery.redelivered || delivered_.contains(place)) return;
  if (kinds_[delivery.queue] == QueueKind::delays) return;  // by when they are due
  if (repeated_.contains(key)) return;
  const std::uint8_t row = row_of(kinds_[delivery.queue], key);
  auto [at, fresh] = firsts_.try_emplace({delivery.queue, key.publisher, row},
                                         First{key.sequence, delivery.held.checkout});
  if (fresh) return;
  First& last = at->second;
  bool later_message = key.sequence > last.sequence;
  bool later_checkout = delivery.held.checkout > last.checkout;
  if (later_message != later_checkout)
    world_.violation(fmt::format("queue {}: {} of publisher {} was first handed out out of order",
                                 delivery.queue, key.sequence, key.publisher));
  if (later_message) last = {key.sequence, delivery.held.checkout};
}

void Checkers::on_delivery(GroupId group, const queue::Delivery& delivery) {
  ++deliveries_;
  Key key = Key::parse(delivery.content.body);
  if (world_.trace)
    world_.note(fmt::format("delivered {}:{} of queue {} as {}.{} by checkout {}.{}", key.publisher,
                            key.sequence, delivery.queue, delivery.held.message.entry,
                            delivery.held.message.slot, delivery.held.checkout.term,
                            delivery.held.checkout.counter));
  if (delivery.offset) return check_stream(group, key, delivery);
  Place place{group, delivery.queue, delivery.held.message};
  // Under way since before a newer hand-out: its consumer was given up, or nearly so.
  auto sent = handed_out_.find(place);
  const bool overtaken = sent != handed_out_.end() && delivery.held.checkout < sent->second.newest;
  // The end of a session requeues its messages, which may then be dropped before they arrive.
  const bool was_dropped = died_.contains(place) && sent != handed_out_.end() &&
                           ended_.contains({group, sent->second.holder});
  if (was_dropped) ++world_.tally["dropped on its way to an ended session"];
  if (settled_.contains(place) && !overtaken && !was_dropped)
    world_.violation(fmt::format("queue {}: {}:{} came back after its settle was committed",
                                 delivery.queue, key.publisher, key.sequence));
  if (!overtaken) check_redelivered(place, delivery);
  if (!is_letter(group, delivery.held.message)) check_first(place, key, delivery);
  ++delivered_[place];
}

void Checkers::check_stream(GroupId group, const Key& key, const queue::Delivery& delivery) {
  const MessageId message = delivery.held.message;
  const bool letter = is_letter(group, message);
  if (!streams.on_message(delivery.queue, *delivery.offset, key.publisher, key.sequence, !letter))
    return;
  if (repeated_.contains(key)) streams.mark_retry(delivery.queue, *delivery.offset);
  if (letter) return on_gone(group, key, message);
  if (!ids_.try_emplace({key, delivery.queue}, message).second)
    world_.violation(fmt::format("stream {}: {}:{} is there twice", delivery.queue, key.publisher,
                                 key.sequence));
  // Numbered messages keep their order among each other, even if they are retries.
  if (!delivery.content.properties.contains("x-publisher-sequence")) return;
  std::uint64_t& last = firsts_[{delivery.queue, key.publisher, std::uint8_t{0}}].sequence;
  if (key.sequence <= last)
    world_.violation(fmt::format("stream {}: {}:{} is stored after the number {}", delivery.queue,
                                 key.publisher, key.sequence, last));
  last = key.sequence;
}

// As its publisher sent it: once to each queue, in order.
void Checkers::check_first(const Place& place, const Key& key, const queue::Delivery& delivery) {
  auto [id, fresh] = ids_.try_emplace({key, delivery.queue}, delivery.held.message);
  if (!fresh && id->second != delivery.held.message)
    world_.violation(
        fmt::format("queue {}: {}:{} is there twice", delivery.queue, key.publisher, key.sequence));
  check_order(place, key, delivery);
}

void Checkers::on_acked(GroupId group, QueueId queue, MessageId message) {
  Place place{group, queue, message};
  acked_.insert(place);
  if (died_.contains(place))
    world_.violation(fmt::format("queue {}: {}.{} died while its consumer held it", queue,
                                 message.entry, message.slot));
  if (!settled_.contains(place))
    world_.violation(fmt::format("queue {}: the ack of {}.{} was confirmed and is void", queue,
                                 message.entry, message.slot));
}

void Checkers::check_ledger(const queue::QueueRecord& record) {
  const auto count = [&record](const auto& messages) {
    return static_cast<std::uint64_t>(std::ranges::count_if(
        messages, [&](const auto& message) { return std::get<QueueId>(message) == record.id; }));
  };
  // Transactors also report their committed rejections as acks.
  const bool tells_acks = kinds_[record.id] != QueueKind::transactional;
  ledgers.compare(record, {.confirmed = count(confirmed_),
                           .settled = count(settled_) - count(died_),
                           .acknowledged = tells_acks ? count(acked_) : 0,
                           .dropped = count(died_)});
}

void Checkers::at_end() {
  streams.at_end();
  for (const Key& key : buried_)
    if (!arrived_.contains(key))
      world_.violation(fmt::format("dead letter {}:{} came nowhere", key.publisher, key.sequence));
  for (const auto& [key, queue] : confirmed_)
    if (!ids_.contains({key, queue}))
      world_.violation(fmt::format("queue {}: {}:{} was confirmed and is lost", queue,
                                   key.publisher, key.sequence));
}

}  // namespace warren::simulation
