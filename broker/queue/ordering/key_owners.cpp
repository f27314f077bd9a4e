#include "broker/queue/ordering/key_owners.h"

#include <algorithm>
#include <iterator>

namespace warren::queue {

namespace {

constexpr std::size_t resumed_at_once = 64;

std::uint16_t owner_slot(OrderKey key) {
  return static_cast<std::uint16_t>(key.value);
}

bool may_own_keys(const ConsumerState& state, const Consumers& consumers) {
  return state.consumer.no_ack && !state.absent && !state.selection && consumers.is_active(state);
}

ConsumerState* present_owner(const std::pair<SessionId, ConsumerNumber>& owner,
                             const Consumers& consumers) {
  ConsumerState* state = consumers.find(owner.first, owner.second);
  return state != nullptr && may_own_keys(*state, consumers) ? state : nullptr;
}

// Rendezvous hashing: the consumer with the highest weight gets the slot.
std::uint64_t slot_weight(std::uint16_t slot, const ConsumerState& state) {
  std::uint64_t weight = slot;
  for (const std::uint64_t part :
       {std::uint64_t{state.session.node.value}, state.consumer.number.value, std::uint64_t{0}}) {
    weight = weight * 0x9e3779b97f4a7c15u + part;
    weight = (weight ^ (weight >> 32)) * 0xd6e8feb86659fd93u;
  }
  return weight;
}

}  // namespace

ConsumerState* KeyOwners::find(OrderKey key, const Consumers& consumers) const {
  if (slots_.empty()) return nullptr;
  const auto slot = slots_.find(owner_slot(key));
  return slot == slots_.end() ? nullptr : present_owner(slot->second, consumers);
}

ConsumerState& KeyOwners::assign(OrderKey key, const Consumers& consumers, ConsumerState& next) {
  const std::uint16_t slot = owner_slot(key);
  ConsumerState* owner = &next;
  for (const auto& state : consumers.all())
    if (state->attached && state->consumer.priority == next.consumer.priority &&
        may_own_keys(*state, consumers) && slot_weight(slot, *state) > slot_weight(slot, *owner))
      owner = state.get();
  slots_[slot] = id_of(*owner);
  return *owner;
}

void KeyOwners::park(const ConsumerState& owner, const Parked& message) {
  const auto [parked, is_new] = parked_[id_of(owner)].try_emplace(message.ordinal, false);
  parked->second |= message.is_seen;
  if (is_new) ++parked_count_;
}

std::vector<KeyOwners::Parked> KeyOwners::resume(Resume which, const Consumers& consumers,
                                                 const MessageList& messages) {
  std::vector<Parked> resumed;
  for (auto at = parked_.begin(); at != parked_.end();) {
    auto& parked = at->second;
    const ConsumerState* owner = present_owner(at->first, consumers);
    const bool resumes = owner == nullptr || (which == Resume::also_with_credit && owner->queued);
    // Messages that a limit has dropped are forgotten also while their owner has no credit.
    for (std::size_t left = resumes ? resumed_at_once : 0; !parked.empty(); --parked_count_) {
      const auto [ordinal, is_seen] = *parked.begin();
      if (messages.contains(ordinal)) {
        if (left == 0) break;
        --left;
        resumed.push_back({ordinal, is_seen});
      }
      parked.erase(parked.begin());
    }
    at = parked.empty() ? parked_.erase(at) : std::next(at);
  }
  return resumed;
}

bool KeyOwners::is_parked(Ordinal ordinal) const {
  return std::ranges::any_of(
      parked_, [ordinal](const auto& of_owner) { return of_owner.second.contains(ordinal); });
}

}  // namespace warren::queue
