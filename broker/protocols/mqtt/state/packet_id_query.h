// The query for a session's unfinished QoS 2 exchanges. It needs feature level 3. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "broker/base/bytes.h"
#include "broker/protocols/mqtt/state/mqtt_command.h"
#include "broker/queue_group/queries.h"

namespace warren::queue {
class Machine;
}

namespace warren::mqtt {

class MqttSessionTable;

queue_group::PartQuery packet_id_query(const MqttSessionKey& key, MqttEpoch epoch);
// Returns nothing if the query is malformed.
std::optional<Bytes> answer_packet_id_query(const MqttSessionTable& table,
                                            const queue::Machine& machine,
                                            std::string_view payload);
// Returns nothing if the epoch was not the session's latest, or if the answer is malformed.
std::optional<MqttPacketIds> decode_packet_id_answer(std::string_view answer);

}  // namespace warren::mqtt
