// InFlight: the QoS 1 and 2 messages that the client has not fully acknowledged. It assigns their
// packet ids, enforces Receive Maximum, and handles PUBACK, PUBREC and PUBCOMP. Owned by
// Subscriptions; lives on the connection's reactor. MQTT 5 §4.3 and §4.9.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/protocols/mqtt/connection_context.h"
#include "broker/protocols/mqtt/session/qos2_publisher.h"
#include "broker/service/channel.h"

namespace warren::mqtt {

// Ids up to this one belong to the session's queue; the rest are for shared and retained messages.
constexpr PacketId last_queue_packet_id = 0xc000;

// The id follows from the message's position in the queue, so every node resends the same id.
inline PacketId packet_id_of(const queue::Delivery& delivery) {
  return static_cast<PacketId>((delivery.number - 1) % last_queue_packet_id + 1);
}

class InFlight {
 public:
  InFlight(ConnectionContext& context, service::Channel& channel);

  // The largest number of messages in flight.
  std::uint16_t window() const;
  bool has_room() const { return entries_.size() < window(); }
  bool empty() const { return entries_.empty(); }
  bool contains(PacketId id) const;
  // An unused id above those of the session's queue.
  PacketId next_spare_id();

  // Resends the PUBRELs that an earlier connection has not completed.
  void resume();
  // Sends PUBREL for an id that the session has recorded. REQUIRES: not contains(id).
  void release(PacketId id);
  // Records the id in the session, and then schedules the end of the turn.
  void reserve(const MqttReservation& wanted);
  void add(PacketId id, Qos qos, DeliveryTag tag);
  // Adds a message that no queue holds. `may_send` may run before this returns.
  void add_retained(PacketId id, Qos qos, std::function<void()> may_send);
  void on_ack(const Ack& ack);
  // Call it before the channel is closed.
  void close();

 private:
  struct Entry {
    PacketId id = 0;
    std::optional<PacketType> awaited;  // none while the previous ack is being committed
    bool is_recorded = false;           // in the replicated MQTT session
    DeliveryTag tag;                    // none if there is nothing to settle
  };

  bool is_persistent() const { return context_.session_expiry_seconds > 0; }
  void on_received(Entry& entry);
  void send_release(PacketId id);
  void remove(PacketId id);
  void settle(Entry& entry, queue::SettleKind kind);

  ConnectionContext& context_;
  service::Channel& channel_;
  std::vector<Entry> entries_;  // oldest first
  std::uint64_t spare_counter_;
  std::unique_ptr<Qos2Publisher> commits_;
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
