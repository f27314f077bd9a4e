// MqttWorker: does the work that the leaders on one reactor report for MQTT sessions. It publishes
// wills, notifies replaced connections, deletes the queues of ended sessions, and lifts fences.
// Leaders repeat their reports, so it retries nothing. Owned by ReactorEventSink; lives on its
// reactor. docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <set>
#include <span>
#include <utility>
#include <vector>

#include "broker/protocols/mqtt/session/will_sender.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/part_worker.h"

namespace warren::mqtt {

class MqttWorker final : public service::PartWorker, private service::GroupSink {
 public:
  explicit MqttWorker(const MqttPorts& ports)
      : ports_(ports), commands_(ports_, *this), wills_(ports_), notice_pause_(ports.reactor) {}

  void take(GroupId source, std::any report) override;

 private:
  void notify(GroupId source, const MqttWorkDue::Takeover& takeover);
  void clean_up(const RecordAddress& record);
  void lift_in_catalog(GroupId source, std::vector<queue::ConnectionId> fences);
  void lift_in_group(GroupId source, const std::vector<queue::ConnectionId>& fences);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override {
    commands_.on_outcomes(outcomes);
  }

  const MqttPorts ports_;
  RecordCommands commands_;
  WillSender wills_;
  std::set<std::pair<GroupId, MqttEpoch>> notifying_, cleaning_;
  std::vector<std::pair<GroupId, MqttEpoch>> notified_;  // in notifying_ until the pause ends
  runtime::Timer notice_pause_;
  std::set<GroupId> lifting_in_catalog_, lifting_in_group_;  // by the group that has reported
};

// MqttPart with this worker. Every node needs it, even if it accepts no MQTT connections.
service::PartDefinition part_definition();

}  // namespace warren::mqtt
