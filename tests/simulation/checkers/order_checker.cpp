#include "tests/simulation/checkers/order_checker.h"

#include <fmt/format.h>

#include <cstdint>

namespace warren::simulation {

void OrderChecker::on_entry(GroupId group, EntryIndex entry,
                            const queue_group::EntryContents& contents) {
  for (std::uint32_t slot = 0; slot < contents.messages.size(); ++slot)
    routing_keys_.try_emplace({group, {entry, Slot(slot)}}, contents.messages[slot].routing_key);
}

void OrderChecker::on_handout(GroupId group, const queue::Machine& machine,
                              const queue::Delivery& delivery) {
  const queue::QueueRecord* record = machine.find(delivery.queue);
  if (record == nullptr || !record->settings->orders_by_key()) return;
  const auto handed = record->messages.find(delivery.held.message);
  if (!handed) return;
  bool has_successor = false, overtakes = false;
  record->messages.for_each([&](const queue::Message& other) {
    const bool is_earlier = other.ordinal < handed->ordinal;
    overtakes |= is_earlier;
    if (other.id == handed->id || routing_keys_[{group, other.id}] != delivery.content.routing_key)
      return true;
    if (is_earlier)
      world_.violation(fmt::format("queue {}: {}.{} overtakes an earlier message of its key",
                                   delivery.queue, handed->id.entry, handed->id.slot));
    has_successor = true;
    return false;
  });
  if (overtakes) ++world_.tally["key overtakes another"];
  if (has_successor) ++world_.tally["message waits for its key"];
  const Term before = std::exchange(terms_[delivery.queue], delivery.held.checkout.term);
  if (has_successor && before && before < delivery.held.checkout.term)
    ++world_.tally["keys continue with a new leader"];
}

}  // namespace warren::simulation
