// Finds the record of an MQTT session. Pure: any thread.
#pragma once

#include <string_view>

#include "broker/catalog/snapshot.h"
#include "broker/protocols/mqtt/state/mqtt_command.h"

namespace warren::mqtt {

// If the vhost does not exist, a record with this key is soon dropped.
MqttSessionKey mqtt_session_key(const catalog::Snapshot& catalog, std::string_view vhost,
                                std::string_view client_id);

// One of the groups that the cluster was bootstrapped with, so adding groups moves no record. The
// choice is part of the stored format. REQUIRES: the cluster is bootstrapped.
GroupId mqtt_session_group(const catalog::Snapshot& catalog, const MqttSessionKey& key);

}  // namespace warren::mqtt
