// The commands on the records of MQTT sessions, and their results. All need feature level 3. Pure
// values: any thread. docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/fencing.h"
#include "broker/queue/part_id.h"

namespace warren::mqtt {

// For the commands of feature level 4. Those in this file are for queue::level_3_part.
constexpr queue::PartId mqtt_part_id{1};

// Identifies one connection, and its will. Each connect to a group gets a higher epoch.
using MqttEpoch = queue::FencingEpoch;

// A connection's fencing token is its epoch and its session's group, because each group counts its
// own epochs.
constexpr unsigned mqtt_token_group_bits = 16;
constexpr queue::FencingToken mqtt_token(GroupId group, MqttEpoch epoch) {
  return queue::FencingToken(epoch.value << mqtt_token_group_bits | group.value);
}
constexpr GroupId mqtt_group_of(queue::FencingToken token) {
  return GroupId(static_cast<std::uint32_t>(token.value % (1u << mqtt_token_group_bits)));
}
constexpr MqttEpoch mqtt_epoch_of(queue::FencingToken token) {
  return MqttEpoch(token.value >> mqtt_token_group_bits);
}

struct MqttSessionKey {
  std::string vhost;
  CatalogIndex vhost_id;  // distinguishes a vhost from a deleted one of the same name
  std::string client_id;
  auto operator<=>(const MqttSessionKey&) const = default;
};

// The address of a connection.
struct MqttOwner {
  SessionId session;
  std::uint64_t key = 0;  // see Origin::channel
  bool operator==(const MqttOwner&) const = default;
};

constexpr std::uint32_t mqtt_never_expires = UINT32_MAX;

// The packet id of an outbound QoS 2 message, from before its PUBLISH until its PUBREC.
struct MqttReservation {
  std::uint16_t packet_id = 0;
  QueueId queue{};
  MessageId message{};
  bool operator==(const MqttReservation&) const = default;
};

enum class MqttAction : std::uint8_t {
  connect = 0,     // replaces the current connection, if there is one
  disconnect = 1,  // the connection with `owner_key` on the sending node has ended
  check = 2,       // only returns the status
  cleaned = 3,     // the queues to discard are deleted; erases the record of an ended session
  clear_will = 4,  // removes the will of `epoch`, which must be due
  receive = 5,     // inbound PUBLISH at QoS 2: adds packet ids, which must be new
  release = 6,     // inbound PUBREL: removes them
  deliver = 7,     // PUBREC for an outbound message: adds packet ids
  complete = 8,    // PUBCOMP: removes them
  drop_vhost = 9,  // erases all records of the key's vhost, with their wills
  reserve = 10,    // adds reservations; `deliver` and `complete` remove them
};

// Outcome: ok, or rejected with an MqttRefusal. A transaction may contain clear_will and the
// actions on packet ids.
struct MqttOperation {
  MqttAction action = MqttAction::check;
  MqttSessionKey key{};
  MqttEpoch epoch{};  // not for an unguarded connect, disconnect and drop_vhost
  // connect and disconnect
  std::uint64_t owner_key = 0;
  std::optional<std::uint32_t> expiry_s{};  // none: 0 for a connect, unchanged for a disconnect
  bool clean_start = false;
  bool drops_will = false;
  std::string will{};  // opaque; empty for none
  std::uint32_t will_delay_s = 0;
  // receive, release, deliver and complete
  std::vector<std::uint16_t> packet_ids{};
  std::vector<MqttReservation> reservations{};  // reserve

  bool operator==(const MqttOperation&) const = default;
};

// The Outcome::value of a rejected command.
enum class MqttRefusal : std::uint8_t {
  none = 0,
  stale = 1,      // the connection was replaced or has ended, or the will is gone or not due
  duplicate = 2,  // receive: one of the packet ids is already recorded
  quota = 3,      // connect: a limit of MqttSessionTable is reached
};

// The Outcome::value of a successful connect or check.
struct MqttStatus {
  MqttEpoch epoch{};
  bool had_record = false;  // only for a connect
  // Existing queues belong to a session that has ended. They must be deleted before `cleaned`.
  bool must_discard = false;
  // A will is due, or a transaction of the client may not have reached all of its groups. A new
  // connection's messages could overtake either.
  bool is_busy = false;
  bool has_packet_ids = false;
  bool has_replaced = false;  // a replaced connection has not closed yet

  std::uint64_t to_value() const {
    return epoch.value << 8 | (had_record ? 1u : 0u) | (must_discard ? 2u : 0u) |
           (is_busy ? 4u : 0u) | (has_packet_ids ? 8u : 0u) | (has_replaced ? 16u : 0u);
  }
  static MqttStatus from_value(std::uint64_t value) {
    return {MqttEpoch(value >> 8), (value & 1) != 0, (value & 2) != 0,
            (value & 4) != 0,      (value & 8) != 0, (value & 16) != 0};
  }
};

// The unfinished QoS 2 exchanges of a session.
struct MqttPacketIds {
  std::vector<std::uint16_t> received;      // awaiting PUBREL, in ascending order
  std::vector<std::uint16_t> delivered;     // awaiting PUBCOMP, in the order of their PUBRECs
  std::vector<MqttReservation> reserved{};  // awaiting PUBREC, oldest first
  bool operator==(const MqttPacketIds&) const = default;
};

}  // namespace warren::mqtt
