// The fixed parts of a suspended replica's alarm. Raft lists that replica as an ordinary member, so
// other nodes recognise it by its alarm. Pure.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/inspect/cluster_rows.h"

namespace warren::inspect {

// Nodes of other versions compare this text.
inline std::string suspension_alarm_start(GroupId group) {
  return "The replica of group " + std::to_string(group.value) + " is suspended";
}

// It follows the names of the group's queues, which may contain full stops.
inline constexpr std::string_view suspension_advice_start = ". Its data is kept";

inline bool reports_suspension(std::span<const NodeAlarm> alarms, std::string_view node,
                               GroupId group) {
  return std::ranges::any_of(alarms, [&](const NodeAlarm& alarm) {
    return alarm.node == node && alarm.text.starts_with(suspension_alarm_start(group));
  });
}

}  // namespace warren::inspect
