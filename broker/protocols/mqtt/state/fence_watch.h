// FenceWatch: finds the fences of MQTT connections that can be lifted. A fence in the catalog is
// lifted by the group of its session, once the connection has disconnected. Its copy in the group
// of a retained store is lifted after that. Owned by an MqttWatch; pure: time is an argument.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <cstddef>

#include "broker/base/clock.h"
#include "broker/catalog/snapshot.h"
#include "broker/protocols/mqtt/state/mqtt_session_table.h"
#include "broker/protocols/mqtt/state/work_due.h"

namespace warren::mqtt {

class FenceWatch {
 public:
  static constexpr Milliseconds interval{1'000};
  // Of each kind. A command with that many has about 100 KiB.
  static constexpr std::size_t report_fences = 8'192;

  FenceWatch(GroupId group, const MqttSessionTable& table) : group_(group), table_(table) {}

  void turn(const catalog::Snapshot& catalog, BootTime now, MqttWorkDue& work);
  BootTime next_deadline() const { return due_; }

 private:
  bool has_disconnected(const catalog::MqttFence& fence) const;

  const GroupId group_;
  const MqttSessionTable& table_;
  BootTime due_ = never;
};

}  // namespace warren::mqtt
