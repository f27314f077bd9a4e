#include "tests/simulation/clients/credit_link.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace warren::simulation {

CreditLink::CreditLink(Cluster& cluster, const Place& place,
                       std::function<void(queue::Delivery)> receive)
    : cluster_(cluster),
      place_(place),
      receive_(std::move(receive)),
      flow_(service::CreditFlow::Context{cluster.process(place.node)->reactor(place.channel),
                                         cluster.process(place.node)->groups(place.channel), *this,
                                         std::make_shared<service::MemoryBudget>(), place.group,
                                         place.queue, place.consumer,
                                         std::bind_front(&CreditLink::on_report, this)}) {
  cluster.checkers.credit.watch(place.queue);
  // The group may never apply another entry, so read the dispatch marks that it already has.
  for (NodeId node(1); node.value <= cluster.size(); ++node)
    if (Process* process = cluster.process(node); process && process->state(place.group))
      cluster.checkers.credit.on_state(process->state(place.group)->machine());
}

// A drain that never ends stops the consumer, and the queue is then not emptied.
void CreditLink::step(bool empties_queue) {
  flow_.on_tick();
  if (drains_) return;
  World& world = cluster_.world;
  if (empties_queue) return set(200, true);
  const auto credit = static_cast<std::uint32_t>(world.draw(0, 30));
  set(credit, world.chance(400));
}

void CreditLink::set(std::uint32_t credit, bool drain) {
  credit_ = credit;
  allowed_ = std::max(allowed_, arrived_ + credit_);
  drains_ = drain;
  if (drain) due_ = newest_message();
  flow_.set({credit, drain, false});
}

// The last message, if all current leaders agree, including a deposed one. Nothing if this
// consumer may rightly never get it.
std::optional<Ordinal> CreditLink::newest_message() const {
  const QueueKind kind = cluster_.checkers.kind_of(place_.queue);
  if (kind == QueueKind::selective || kind == QueueKind::single_active || is_ordered(kind) ||
      may_die(kind, queue::DeathReason::expired) || may_die(kind, queue::DeathReason::maxlen))
    return std::nullopt;
  std::optional<Ordinal> newest;
  for (NodeId node(1); node.value <= cluster_.size(); ++node) {
    Process* process = cluster_.process(node);
    if (process == nullptr || !process->lanes().of(place_.group).queues().leader(place_.group))
      continue;
    const queue::QueueRecord* record = process->state(place_.group)->machine().find(place_.queue);
    if (record == nullptr || record->messages.empty()) return std::nullopt;
    Ordinal last;
    record->messages.for_each([&last](const queue::Message& message) {
      last = message.ordinal;
      return true;
    });
    if (newest && *newest != last) return std::nullopt;
    newest = last;
  }
  return newest;
}

// By any replica of the queue's group.
EntryIndex CreditLink::last_applied() const {
  EntryIndex last;
  for (NodeId node(1); node.value <= cluster_.size(); ++node)
    if (Process* process = cluster_.process(node); process && process->state(place_.group))
      last = std::max(last, process->state(place_.group)->applied());
  return last;
}

void CreditLink::on_delivery(queue::Delivery delivery) {
  World& world = cluster_.world;
  if (++arrived_ > allowed_)
    world.violation(
        fmt::format("queue {}: a leader delivers beyond the link credit", place_.queue));
  const Term term = delivery.held.checkout.term;
  if (const Term before = std::exchange(delivered_in_, term); before && before != term)
    ++world.tally["link continues with a new leader"];
  const queue::Delivery copy = delivery;
  if (flow_.admit(delivery)) {
    send({copy});
  } else {
    ++world.tally["delivery after its credit was withdrawn"];
    if (!copy.offset) cluster_.checkers.credit.on_returned_unseen(copy);
  }
  allowed_ = std::max(allowed_, arrived_ + credit_);
  if (!drains_ && world.chance(50)) set(0, false);
}

void CreditLink::send(std::vector<queue::Delivery> deliveries) {
  for (queue::Delivery& delivery : deliveries) {
    if (credit_ == 0) return cluster_.world.violation("a client gets a message without credit");
    --credit_;
    flow_.on_sent();
    if (delivery.offset) next_offset_ = delivery.offset->next();
    receive_(std::move(delivery));
  }
}

void CreditLink::on_report(const service::CreditReport& report) {
  World& world = cluster_.world;
  if (!drains_ || !report.drained || report.unused != credit_)
    world.violation("a drain is reported with the wrong credit");
  drains_ = false;
  credit_ = 0;
  if (report.unused == 0 || !due_) return;
  ++world.tally["link drained to the end of its queue"];
  if (last_applied() == opened_at_) ++world.tally["new link drained in an idle group"];
  // A tracked reader that has received nothing may have started at the end.
  const bool missed = cluster_.checkers.kind_of(place_.queue) == QueueKind::stream
                          ? next_offset_ != Ordinal() && next_offset_ <= *due_
                          : !cluster_.checkers.credit.is_marked(place_.queue, *due_);
  if (missed)
    world.violation(fmt::format("queue {}: a drain ends before message {}", place_.queue, *due_));
}

}  // namespace warren::simulation
