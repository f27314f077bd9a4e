#include "broker/protocols/mqtt/subscriptions/in_flight.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/protocols/mqtt/codec/encode.h"
#include "broker/routing/hash.h"

namespace warren::mqtt {

// Each connection begins at another spare id, so that a late ack hardly ever names a new message.
InFlight::InFlight(ConnectionContext& context, service::Channel& channel)
    : context_(context),
      channel_(channel),
      spare_counter_(routing::hash_mix(context.session.epoch().value, 0)) {}

std::uint16_t InFlight::window() const {
  constexpr std::uint16_t largest = 1024;  // entries are searched linearly
  const std::uint16_t prefetch = context_.settings.prefetch;
  return std::min({context_.receive_maximum, largest, prefetch == 0 ? largest : prefetch});
}

bool InFlight::contains(PacketId id) const {
  for (const Entry& entry : entries_)
    if (entry.id == id) return true;
  return false;
}

PacketId InFlight::next_spare_id() {
  constexpr unsigned spare_ids = UINT16_MAX - last_queue_packet_id;
  while (true) {
    const auto id = static_cast<PacketId>(++spare_counter_ % spare_ids + last_queue_packet_id + 1);
    if (!contains(id)) return id;
  }
}

void InFlight::resume() {
  for (const PacketId id : context_.session.unreleased())
    release(id);
}

void InFlight::release(PacketId id) {
  entries_.push_back({id, PacketType::pubcomp, true, {}});
  send_release(id);
}

void InFlight::reserve(const MqttReservation& wanted) {
  context_.session.reserve(wanted, guard_.guard([this] { context_.client.work_budget().touch(); }));
}

void InFlight::add(PacketId id, Qos qos, DeliveryTag tag) {
  entries_.push_back({id, qos == 1 ? PacketType::puback : PacketType::pubrec, false, tag});
}

// A retained message is not resent after a reconnect. At QoS 2 its id must still be released, or
// the client would discard the next message with that id as a duplicate.
void InFlight::add_retained(PacketId id, Qos qos, std::function<void()> may_send) {
  add(id, qos, {});
  if (qos == 1 || !is_persistent()) return may_send();
  entries_.back().is_recorded = true;
  context_.session.record_delivered(id, guard_.guard(std::move(may_send)));
}

// An unexpected ack is ignored. It may be for a message that is about to be resent, and a PUBREL
// would make the client accept that message twice.
void InFlight::on_ack(const Ack& ack) {
  const auto entry = std::ranges::find(entries_, ack.packet_id, &Entry::id);
  if (entry == entries_.end()) return;
  if (ack.type == PacketType::pubrec && entry->awaited == PacketType::pubcomp)
    return send_release(entry->id);
  if (ack.type != entry->awaited) return;
  const bool is_refused = is_failure(ack.reason);
  if (ack.type == PacketType::pubrec && !is_refused) return on_received(*entry);
  settle(*entry, is_refused ? queue::SettleKind::reject : queue::SettleKind::ack);
  const PacketId id = entry->id;
  const bool is_reserved = ack.type == PacketType::pubrec && is_persistent();
  if (!entry->is_recorded && !is_reserved) return remove(id);
  entry->awaited.reset();
  context_.session.complete_delivery(id, guard_.guard([this, id] { remove(id); }));
}

void InFlight::remove(PacketId id) {
  entries_.erase(std::ranges::find(entries_, id, &Entry::id));
  context_.client.work_budget().touch();
}

// The client forgets the id at PUBREL, so by then the message must never be sent again.
void InFlight::on_received(Entry& entry) {
  if (entry.is_recorded || !is_persistent()) {
    settle(entry, queue::SettleKind::ack);
    return send_release(entry.id);
  }
  entry.awaited.reset();
  entry.is_recorded = true;
  if (!commits_) commits_ = std::make_unique<Qos2Publisher>(context_.client, context_.session);
  commits_->acknowledge(channel_, std::exchange(entry.tag, {}), entry.id,
                        guard_.guard([this, id = entry.id] { send_release(id); }));
}

void InFlight::send_release(PacketId id) {
  std::ranges::find(entries_, id, &Entry::id)->awaited = PacketType::pubcomp;
  encode(context_.output.packets(), context_.version, Ack{PacketType::pubrel, id});
}

void InFlight::settle(Entry& entry, queue::SettleKind kind) {
  if (entry.tag)
    std::ignore = channel_.subscriber().settle(std::exchange(entry.tag, {}), false, kind);
}

void InFlight::close() {
  guard_.cut();
  commits_.reset();
}

}  // namespace warren::mqtt
