// MqttWorker: does the work that the leaders on one reactor report for MQTT sessions. It publishes
// wills, notifies replaced connections, deletes the queues of ended sessions, and lifts fences.
// Leaders repeat their reports, so it needs no timers. Owned by ReactorEventSink; lives on its
// reactor.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <set>
#include <span>
#include <utility>
#include <vector>

#include "broker/protocols/mqtt/session/will_sender.h"

namespace warren::service {

class MqttWorker final : private GroupSink {
 public:
  explicit MqttWorker(const MqttPorts& ports)
      : ports_(ports), commands_(ports_, *this), wills_(ports_) {}

  void take(GroupId source, queue_group::MqttWorkDue work);

 private:
  void notify(GroupId source, const queue_group::MqttWorkDue::Takeover& takeover);
  void clean_up(const RecordAddress& record);
  void lift_in_catalog(GroupId source, std::vector<queue::ConnectionId> fences);
  void lift_in_group(GroupId source, const std::vector<queue::ConnectionId>& fences);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override {
    commands_.on_outcomes(outcomes);
  }

  const MqttPorts ports_;
  RecordCommands commands_;
  WillSender wills_;
  std::set<std::pair<GroupId, queue::MqttEpoch>> notifying_, cleaning_;
  std::set<GroupId> lifting_in_catalog_, lifting_in_group_;  // by the group that has reported
};

}  // namespace warren::service
