// MqttWorker: does the work that the leaders on one reactor report for MQTT sessions. It publishes
// wills, notifies replaced connections, and deletes the queues of ended sessions. Leaders repeat
// their reports, so it needs no timers. Owned by ReactorEventSink; lives on its reactor.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <set>
#include <span>
#include <utility>

#include "broker/service/mqtt/will_sender.h"

namespace warren::service {

class MqttWorker final : private GroupSink {
 public:
  explicit MqttWorker(const MqttPorts& ports)
      : ports_(ports), commands_(ports_, *this), wills_(ports_) {}

  void take(GroupId source, queue_group::MqttWorkDue work);

 private:
  void notify(GroupId source, const queue_group::MqttWorkDue::Takeover& takeover);
  void clean_up(const RecordAddress& record);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override {
    commands_.on_outcomes(outcomes);
  }

  const MqttPorts ports_;
  RecordCommands commands_;
  WillSender wills_;
  std::set<std::pair<GroupId, queue::MqttEpoch>> notifying_, cleaning_;
};

}  // namespace warren::service
