#include "tests/simulation/moves/move_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <ranges>

#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

void MoveChecker::violation(const Copy& copy, const std::string& what) {
  world_.violation(fmt::format("moving queue {}: {}:{} {}", copy.first, copy.second.publisher,
                               copy.second.sequence, what));
}

void MoveChecker::expect_only_after_faults(const std::string& what) {
  if (world_.calm) world_.violation("a client has noticed a move: " + what);
}

void MoveChecker::on_applied(GroupId group, queue_group::QueueApplied& applied) {
  for (const auto& [entry, contents] : applied.contents)
    for (std::uint32_t slot = 0; slot < contents->messages.size(); ++slot)
      keys_.try_emplace({group, {entry, Slot(slot)}}, Key::parse(contents->messages[slot].body));
  queue::Effects& effects = applied.queues;
  const auto is_followed = [this](const queue::MessageRef& ref) { return follows(ref.queue); };
  for (const queue::MessageRef& ref : effects.settled)
    if (is_followed(ref))
      on_settled(group, ref, std::ranges::count(effects.died, ref, &queue::Death::message) > 0);
  std::erase_if(effects.settled, is_followed);
  std::erase_if(effects.returned, is_followed);
  std::erase_if(effects.died, [&](const queue::Death& one) { return is_followed(one.message); });
}

// Every replica reports it. A message may expire in both groups, because the source goes on after
// it has sent its state.
void MoveChecker::on_settled(GroupId group, const queue::MessageRef& ref, bool has_died) {
  const Place place{group, ref.message};
  const Copy copy{ref.queue, keys_.at(place)};
  const MovingKind kind = kinds_.at(ref.queue);
  if (!sent_.contains(copy.second)) return violation(copy, "was never published");
  if (kind != MovingKind::delaying && kind != MovingKind::burying)
    check_position(copy, ref.ordinal);
  if (has_died) {
    if (kind != MovingKind::expiring) return violation(copy, "has died");
    if (expired_.insert(copy).second) check_time(copy, moving_ttl, "has expired");
    return;
  }
  if (settled_.try_emplace(copy, place).first->second == place) return;
  if (kind == MovingKind::burying)
    expect_only_after_faults("a dead letter came twice");
  else
    violation(copy, "was acknowledged twice");
}

void MoveChecker::check_position(const Copy& copy, Ordinal ordinal) {
  const auto& [queue, key] = copy;
  auto& ordinals = positions_[{queue, key.publisher, queue::level_of(ordinal).value}];
  const auto at = ordinals.try_emplace(key.sequence, ordinal).first;
  if (at->second != ordinal) return violation(copy, "is in its queue twice");
  if ((at != ordinals.begin() && std::prev(at)->second >= ordinal) ||
      (std::next(at) != ordinals.end() && std::next(at)->second <= ordinal))
    violation(copy, "is out of its publisher's order");
}

// Clocks run up to 1% wrong, and a copy keeps its deadlines while they drift by 500 ms.
void MoveChecker::check_time(const Copy& copy, Milliseconds wait, const char* what) {
  const auto passed = std::chrono::floor<Milliseconds>(world_.now() - sent_.at(copy.second).at);
  if (passed < wait - Milliseconds(600) || (world_.calm && passed > wait + Milliseconds(1500)))
    violation(copy, fmt::format("{} at the wrong time: after {} ms instead of {}", what,
                                passed.count(), wait.count()));
}

void MoveChecker::on_handout(const queue::Machine& leader, const queue::Delivery& delivery) {
  const queue::QueueRecord* record = leader.find(delivery.queue);
  const auto message = record ? record->messages.find(delivery.held.message) : std::nullopt;
  if (!message || kinds_.at(delivery.queue) != MovingKind::ordered) return;
  const Copy copy{delivery.queue, Key::parse(delivery.content.body)};
  const queue::MessageList& list = record->messages.top().messages;
  const queue::OrderKey key = list.key_of(message->ordinal);
  if (!key) return violation(copy, "has lost its order key");
  list.for_each(Ordinal(), [&](const queue::Message& earlier) {
    if (earlier.ordinal < message->ordinal && list.key_of(earlier.ordinal) == key)
      violation(copy, "overtakes a message of its key");
    return earlier.ordinal < message->ordinal;
  });
}

void MoveChecker::on_delivery(std::uint64_t connection, const queue::Delivery& delivery) {
  const Key key = Key::parse(delivery.content.body);
  const Copy copy{delivery.queue, key};
  const MovingKind kind = kinds_.at(delivery.queue);
  if (!sent_.contains(key)) return violation(copy, "was never published");
  Seen& seen = seen_[copy];
  if (world_.calm) check_calm_delivery(connection, delivery, seen);
  if (kind == MovingKind::delaying && seen.deliveries == 0)
    check_time(copy, sent_.at(key).delay, "is delivered");
  ++seen.deliveries;
  if (delivery.redelivered || kind == MovingKind::burying) return;
  if (++seen.unflagged > 1) violation(copy, "came again without the flag");
  if (kind == MovingKind::delaying) return;
  const bool has_priorities = kind == MovingKind::priorities || kind == MovingKind::counting;
  const std::uint8_t row = has_priorities                ? priority_of(key.sequence)
                           : kind == MovingKind::ordered ? order_key_of(key.sequence)
                                                         : 0;
  if (std::exchange(firsts_[{connection, delivery.queue, key.publisher, row}], key.sequence) >
      key.sequence)
    violation(copy, "is delivered out of order");
}

void MoveChecker::check_calm_delivery(std::uint64_t connection, const queue::Delivery& delivery,
                                      Seen seen) {
  const Copy copy{delivery.queue, Key::parse(delivery.content.body)};
  const MovingKind kind = kinds_.at(delivery.queue);
  if (seen.deliveries != seen.returns) violation(copy, "came again although it is held or settled");
  // The oldest message of a key may be flagged without need, as after a handover.
  if (delivery.redelivered && seen.returns == 0 && kind != MovingKind::ordered)
    violation(copy, "is flagged without need");
  if (delivery.delivery_count != seen.returns) violation(copy, "has the wrong delivery count");
  if (delivery.content.properties.contains("x-opt-returned") != (seen.returns > 0))
    violation(copy, "has the wrong annotations");
  if (kind == MovingKind::single_active &&
      active_.try_emplace(delivery.queue, connection).first->second != connection)
    violation(copy, "went to another than the single active consumer");
}

std::optional<CountedMessages> MoveChecker::counted(QueueId queue) const {
  if (!follows(queue) || kinds_.at(queue) == MovingKind::burying) return std::nullopt;
  const auto count = [queue](auto&& copies) {
    return static_cast<std::uint64_t>(std::ranges::count(copies, queue, &Copy::first));
  };
  return CountedMessages{.confirmed = count(confirmed_),
                         .settled = count(std::views::keys(settled_)),
                         .dropped = count(expired_)};
}

void MoveChecker::at_end() {
  const auto burying = std::ranges::find_if(
      kinds_, [](const auto& queue) { return queue.second == MovingKind::burying; });
  for (const auto& [queue, key] : confirmed_) {
    const QueueId end = kinds_.at(queue) == MovingKind::expiring ? burying->first : queue;
    if (!settled_.contains({end, key})) violation({queue, key}, "was confirmed and is lost");
  }
  for (const auto& [copy, place] : settled_)
    if (!seen_.contains(copy)) violation(copy, "was settled, but never delivered");
}

}  // namespace warren::simulation
