// SessionOpener: the steps between an MQTT client's CONNECT and its CONNACK. Owned by an
// MqttSession until it has a result; lives on its reactor.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "broker/protocols/mqtt/session/record_commands.h"
#include "broker/protocols/mqtt/session/takeover_fence.h"
#include "broker/protocols/mqtt/state/mqtt_inventory.h"
#include "broker/runtime/timer.h"

namespace warren::mqtt {

class SessionOpener {
 public:
  struct Opened {
    bool is_present = false;
    bool is_complete = true;
    MqttPacketIds packet_ids{};
  };

  // Sets the epoch and the session of `record`. `done` must destroy the opener.
  SessionOpener(const MqttPorts& ports, RecordCommands& commands, RecordAddress& record,
                Done<Opened> done);

  // See MqttSession::Open.
  void start(MqttOperation connect, std::string exchange, std::optional<BootTime> arrived_at);

 private:
  void send_connect();
  void on_guarded_connect(queue::Outcome outcome);
  void end_unless_later(MqttEpoch existing);
  void send(const MqttOperation& operation);
  void on_status(queue::Outcome outcome);
  void advance();
  void resume();
  void adopt(const MqttInventory& found);
  void fence_replaced();
  const char* timeout_reason() const;
  void check_later(Milliseconds shortest_delay = {});
  void finish(Result<Opened> result);

  const MqttPorts& ports_;
  RecordCommands& commands_;
  RecordAddress& record_;
  Done<Opened> done_;
  MqttOperation connect_;  // until it is sent for the last time
  std::string exchange_;
  std::optional<BootTime> arrived_at_;
  int slow_answers_ = 0;
  MqttStatus status_;
  std::optional<std::uint64_t> recorded_checksum_;  // of the inventory, until that is checked
  bool had_record_ = false, has_lost_parts_ = false, are_replaced_fenced_ = false;
  std::unique_ptr<TakeoverFence> fence_;  // while it is at work
  Milliseconds retry_delay_{1};
  BootTime sent_at_{};
  Milliseconds commit_time_{1};  // of the last command; it paces the checks
  runtime::Timer deadline_, retry_;
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
