#include "broker/queue_group/part_dispatch.h"

#include "broker/protocols/mqtt/state/fence_payloads.h"

namespace warren::queue_group {

queue::Outcome apply_part_command(queue::Machine& machine, SessionId sender,
                                  const queue::PartCommand& command, Stamp now,
                                  queue::Effects& effects) {
  switch (command.part) {
    case queue::PartId::mqtt:
      return queue::apply_mqtt_command(machine.mqtt_sessions(), sender, command.payload, now,
                                       effects);
  }
  return {queue::OutcomeCode::rejected};
}

std::optional<Bytes> answer_part_query(const queue::Machine& machine, queue::PartId part,
                                       std::string_view payload) {
  switch (part) {
    case queue::PartId::mqtt:
      return queue::answer_mqtt_query(machine.mqtt_sessions(), payload);
  }
  return std::nullopt;
}

}  // namespace warren::queue_group
