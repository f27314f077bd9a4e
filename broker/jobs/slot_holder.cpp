#include "broker/jobs/slot_holder.h"

#include <algorithm>
#include <utility>

namespace warren::jobs {

namespace {

using Members = std::vector<SlotTable::Member>;

// REQUIRES: there is a member.
Slots& fewest_slots(Members& members) {
  return std::ranges::min_element(members, {}, [](const auto& one) { return one.slots.count(); })
      ->slots;
}

void update_members(Members& members, const SlotHolder::Facts& facts) {
  const auto is_gone = [&](const Owner& owner) { return std::ranges::count(facts.gone, owner); };
  std::erase_if(members, [&](const SlotTable::Member& one) {
    return one.owner == facts.self ? !facts.wants_jobs : is_gone(one.owner) != 0;
  });
  if (members.empty())
    for (const Owner& candidate : facts.candidates)
      if (is_gone(candidate) == 0) members.push_back({candidate});
  if (!facts.wants_jobs) return;
  if (const auto own = std::ranges::find(members, facts.self, &SlotTable::Member::owner);
      own != members.end())
    own->lease = facts.lease;
  else
    members.push_back({facts.self, facts.lease});
}

void assign_free_slots(Members& members) {
  Slots held;
  for (const SlotTable::Member& one : members)
    held |= one.slots;
  for (std::size_t slot = 0; slot < slot_count && !members.empty(); ++slot)
    if (!held[slot]) fewest_slots(members).set(slot);
}

// Only a member with the most slots goes below an even share. Otherwise it would get slots back
// from the others, and their jobs would move twice.
void offer_excess_slots(Members& members, Slots& own) {
  const std::size_t share = (slot_count + members.size() - 1) / members.size();
  const auto has_excess = [&] {
    if (own.count() > share) return true;
    return own.count() > fewest_slots(members).count() + 1 &&
           std::ranges::all_of(members,
                               [&](const auto& one) { return one.slots.count() <= share; });
  };
  for (std::size_t slot = 0; slot < slot_count && has_excess(); ++slot) {
    if (!own[slot]) continue;
    fewest_slots(members).set(slot);
    own.reset(slot);
  }
}

}  // namespace

SlotHolder::Decision SlotHolder::decide(const SlotTable& table, const Facts& facts) {
  if (std::exchange(revision_, table.revision) != table.revision) offered_.reset();
  SlotTable next{table.revision + 1, table.members};
  update_members(next.members, facts);
  assign_free_slots(next.members);
  Slots kept;
  if (const auto own = std::ranges::find(next.members, facts.self, &SlotTable::Member::owner);
      own != next.members.end()) {
    offer_excess_slots(next.members, own->slots);
    kept = own->slots;
  }

  Decision decision;
  if (const SlotTable::Member* own = table.member(facts.self)) {
    offered_ |= own->slots & ~kept;
    if (own->lease == facts.lease) decision.running = own->slots & ~offered_;
  }
  // If an offer is no longer wanted, a new revision makes sure that it is never committed.
  if (next.members != table.members || offered_.any()) decision.proposal = std::move(next);
  return decision;
}

}  // namespace warren::jobs
