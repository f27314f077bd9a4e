// SessionOpener: the steps between an MQTT client's CONNECT and its CONNACK. Owned by an
// MqttSession until it has a result; lives on its reactor.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <memory>

#include "broker/protocols/mqtt/session/record_commands.h"
#include "broker/protocols/mqtt/session/takeover_fence.h"
#include "broker/runtime/timer.h"

namespace warren::mqtt {

class SessionOpener {
 public:
  struct Opened {
    bool is_present = false;
    MqttPacketIds packet_ids;
  };

  // Sets the epoch and the session of `record`. `done` must destroy the opener.
  SessionOpener(const MqttPorts& ports, RecordCommands& commands, RecordAddress& record,
                Done<Opened> done);

  void start(MqttOperation connect);

 private:
  void send_connect();
  void send(const MqttOperation& operation);
  void on_status(queue::Outcome outcome);
  void advance();
  void fence_replaced();
  const char* timeout_reason() const;
  void check_later();
  bool has_durable_queues() const;
  void finish(Result<Opened> result);

  const MqttPorts& ports_;
  RecordCommands& commands_;
  RecordAddress& record_;
  Done<Opened> done_;
  MqttOperation connect_;  // until it is sent
  MqttStatus status_;
  bool had_record_ = false, are_replaced_fenced_ = false;
  std::unique_ptr<TakeoverFence> fence_;  // while it is at work
  Milliseconds retry_delay_{1};
  runtime::Timer deadline_, retry_;
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
