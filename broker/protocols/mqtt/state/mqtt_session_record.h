// MqttSessionRecord: the replicated state of one MQTT session, without its subscriptions and
// messages. Owned by an MqttSessionTable; pure. MQTT 5.0 §3.1.2.4, §3.1.3.2.2, §4.1, §4.3.3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/lazy.h"
#include "broker/protocols/mqtt/state/mqtt_command.h"
#include "broker/protocols/mqtt/state/mqtt_inventory.h"
#include "broker/queue/transactions/transaction_id.h"

namespace warren::mqtt {

struct MqttSessionRecord {
  static constexpr Stamp not_due{UINT64_MAX};

  struct Will {
    MqttEpoch epoch;
    std::uint32_t delay_s = 0;
    Stamp due = not_due;  // set when its connection ends
    std::string bytes;
  };
  struct Replaced {
    MqttEpoch epoch;
    MqttOwner owner;
  };

  MqttSessionKey key;
  MqttEpoch id;                      // the epoch that created the record
  MqttEpoch epoch;                   // of the latest connection
  std::unique_ptr<MqttOwner> owner;  // none while disconnected
  std::uint32_t expiry_s = 0;
  bool has_old_queues = false;  // see MqttStatus::must_discard
  Stamp expires = not_due;
  Lazy<std::vector<Will>> wills;  // oldest first; those of earlier epochs are due
  // Connections that were taken over or have left, and may still have commands in flight.
  Lazy<std::vector<Replaced>> replaced;
  Lazy<MqttPacketIds> packet_ids;
  Lazy<MqttInventory> inventory;
  // Its transactions across groups; some may be finished.
  Lazy<std::vector<queue::TransactionId>> decisions;
  // Of `epoch`. Snapshots lack it, so no command may depend on it.
  Stamp connected_at;

  bool has_ended(Stamp now) const { return expires <= now; }
  bool must_discard(Stamp now) const { return has_old_queues || has_ended(now); }
  bool has_due_will(Stamp now) const { return !wills->empty() && wills->front().due <= now; }
  // When the leader's node has work for this record.
  Stamp next_due() const;
  std::size_t will_bytes() const;

  MqttRefusal check(const MqttOperation& operation, Stamp now) const;
  void connect(SessionId sender, const MqttOperation& operation, MqttEpoch next, Stamp now);
  // For all actions except connect and drop_vhost. REQUIRES: check() accepts it.
  void apply(SessionId sender, const MqttOperation& operation, Stamp now);
  // Like a disconnect, but the connection is kept in `replaced`.
  void leave(SessionId sender, const MqttOperation& disconnect, Stamp now);
  // See mqtt_adopt_inventory_command().
  bool adopt(const MqttInventory& found);
  // Ends the connections of that node's incarnations up to this one. False if there were none.
  bool end_connections(SessionId ended, Stamp now);

 private:
  void disconnect(const MqttOwner& sender, const MqttOperation& operation, Stamp now);
  void end_connection(Stamp now);
};

}  // namespace warren::mqtt
