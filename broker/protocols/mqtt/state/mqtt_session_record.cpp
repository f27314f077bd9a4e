#include "broker/protocols/mqtt/state/mqtt_session_record.h"

#include <algorithm>

namespace warren::mqtt {

namespace {

using PacketIdList = std::vector<std::uint16_t>;

Stamp seconds_after(Stamp now, std::uint32_t seconds) {
  return now.next(std::uint64_t{seconds} * 1000);
}

// An idle session keeps no memory for its empty lists.
template <typename Item, typename Predicate>
bool erase_and_shrink(Lazy<std::vector<Item>>& items, Predicate predicate) {
  const bool erased = !items->empty() && std::erase_if(items.edit(), predicate) > 0;
  if (items->empty()) items = {};
  return erased;
}

template <typename Item>
void erase_epoch(Lazy<std::vector<Item>>& items, MqttEpoch epoch) {
  erase_and_shrink(items, [epoch](const Item& item) { return item.epoch == epoch; });
}

void erase_packet_ids(PacketIdList& from, PacketIdList ids) {
  std::sort(ids.begin(), ids.end());
  std::erase_if(from, [&](std::uint16_t id) { return std::ranges::binary_search(ids, id); });
  if (from.empty()) from.shrink_to_fit();
}

void insert_packet_ids(PacketIdList& sorted, const PacketIdList& ids) {
  for (const std::uint16_t id : ids) {
    const auto at = std::ranges::lower_bound(sorted, id);
    if (at == sorted.end() || *at != id) sorted.insert(at, id);
  }
}

void append_packet_ids(PacketIdList& to, const PacketIdList& ids) {
  for (const std::uint16_t id : ids)
    if (std::ranges::find(to, id) == to.end()) to.push_back(id);
}

void erase_reservations(std::vector<MqttReservation>& from, PacketIdList ids) {
  std::sort(ids.begin(), ids.end());
  std::erase_if(from, [&](const MqttReservation& one) {
    return std::ranges::binary_search(ids, one.packet_id);
  });
  if (from.empty()) from.shrink_to_fit();
}

}  // namespace

Stamp MqttSessionRecord::next_due() const {
  if (!replaced->empty() || (has_old_queues && !owner)) return Stamp();
  return wills->empty() ? expires : wills->front().due;
}

std::size_t MqttSessionRecord::will_bytes() const {
  std::size_t total = 0;
  for (const Will& will : *wills)
    total += will.bytes.size();
  return total;
}

MqttRefusal MqttSessionRecord::check(const MqttOperation& operation, Stamp now) const {
  const auto require = [](bool holds) { return holds ? MqttRefusal::none : MqttRefusal::stale; };
  const bool is_latest = operation.epoch == epoch;
  const bool is_current = is_latest && owner != nullptr;
  switch (operation.action) {
    case MqttAction::check:
    case MqttAction::cleaned:
      return require(is_latest);
    case MqttAction::clear_will:
      return require(has_due_will(now) && wills->front().epoch == operation.epoch);
    case MqttAction::receive:
      if (!is_current) return MqttRefusal::stale;
      for (const std::uint16_t packet_id : operation.packet_ids)
        if (std::ranges::binary_search(packet_ids->received, packet_id))
          return MqttRefusal::duplicate;
      return MqttRefusal::none;
    case MqttAction::release:
    case MqttAction::reserve:
    case MqttAction::deliver:
    case MqttAction::complete:
      return require(is_current);
    default:
      return MqttRefusal::none;
  }
}

// A takeover is a lost connection followed at once by a new one. A delayed will is cancelled if
// the session continues, and falls due if it ends.
void MqttSessionRecord::connect(SessionId sender, const MqttOperation& operation, MqttEpoch next,
                                Stamp now) {
  if (owner) {
    replaced.edit().push_back({epoch, *owner});
    end_connection(now);
  }
  if (operation.clean_start || has_ended(now)) {
    has_old_queues = true;
    packet_ids = {};
    inventory = {};
    for (Will& will : wills.edit())
      will.due = std::min(will.due, now);
  }
  erase_and_shrink(wills, [now](const Will& will) { return will.due > now; });
  epoch = next;
  connected_at = now;
  owner = std::make_unique<MqttOwner>(MqttOwner{sender, operation.owner_key});
  expiry_s = operation.expiry_s.value_or(0);
  expires = not_due;
  if (!operation.will.empty())
    wills.edit().push_back({epoch, operation.will_delay_s, not_due, operation.will});
}

void MqttSessionRecord::apply(SessionId sender, const MqttOperation& operation, Stamp now) {
  switch (operation.action) {
    case MqttAction::disconnect:
      return disconnect({sender, operation.owner_key}, operation, now);
    case MqttAction::cleaned:
      has_old_queues = false;
      return;
    case MqttAction::clear_will:
      return erase_epoch(wills, operation.epoch);
    case MqttAction::receive:
      return insert_packet_ids(packet_ids.edit().received, operation.packet_ids);
    case MqttAction::release:
      return erase_packet_ids(packet_ids.edit().received, operation.packet_ids);
    case MqttAction::reserve:
      for (const MqttReservation& reservation : operation.reservations)
        packet_ids.edit().reserved.push_back(reservation);
      return;
    case MqttAction::deliver:
      erase_reservations(packet_ids.edit().reserved, operation.packet_ids);
      return append_packet_ids(packet_ids.edit().delivered, operation.packet_ids);
    case MqttAction::complete:
      erase_reservations(packet_ids.edit().reserved, operation.packet_ids);
      return erase_packet_ids(packet_ids.edit().delivered, operation.packet_ids);
    default:
      return;
  }
}

// A client's DISCONNECT may be committed after its next CONNECT through another node. It still
// cancels the will, unless that has been sent.
void MqttSessionRecord::disconnect(const MqttOwner& sender, const MqttOperation& operation,
                                   Stamp now) {
  if (owner && *owner == sender) {
    if (operation.drops_will) erase_epoch(wills, epoch);
    expiry_s = operation.expiry_s.value_or(expiry_s);
    return end_connection(now);
  }
  const auto old = std::ranges::find(*replaced, sender, &Replaced::owner);
  if (old == replaced->end()) return;
  if (operation.drops_will) erase_epoch(wills, old->epoch);
  erase_epoch(replaced, old->epoch);
}

void MqttSessionRecord::leave(SessionId sender, const MqttOperation& disconnect, Stamp now) {
  const MqttOwner leaving{sender, disconnect.owner_key};
  if (owner && *owner == leaving) {
    apply(sender, disconnect, now);
    replaced.edit().push_back({epoch, leaving});
    return;
  }
  const auto old = std::ranges::find(*replaced, leaving, &Replaced::owner);
  if (old != replaced->end() && disconnect.drops_will) erase_epoch(wills, old->epoch);
}

// The outbound ids stay, because some clients ignore Session Present and still wait for PUBREL.
bool MqttSessionRecord::adopt(const MqttInventory& found) {
  const bool is_complete = inventory->is_kept_in(found);
  inventory.edit() = found;
  if (!is_complete && !packet_ids->received.empty()) packet_ids.edit().received = {};
  return is_complete;
}

void MqttSessionRecord::end_connection(Stamp now) {
  owner.reset();
  if (*packet_ids == MqttPacketIds()) packet_ids = {};
  if (decisions->empty()) decisions = {};
  expires = expiry_s == mqtt_never_expires ? not_due : seconds_after(now, expiry_s);
  if (!wills->empty() && wills->back().epoch == epoch)
    wills.edit().back().due = std::min(expires, seconds_after(now, wills->back().delay_s));
}

bool MqttSessionRecord::end_connections(SessionId ended, Stamp now) {
  const auto is_lost = [ended](const MqttOwner& connection) {
    return connection.session.node == ended.node && connection.session <= ended;
  };
  const bool lost_owner = owner && is_lost(*owner);
  if (lost_owner) end_connection(now);
  return erase_and_shrink(replaced, [&](const Replaced& old) { return is_lost(old.owner); }) ||
         lost_owner;
}

}  // namespace warren::mqtt
