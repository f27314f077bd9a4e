#include "broker/protocols/kafka/groups/group_command.h"

#include "broker/protocols/kafka/groups/field_codec.h"

namespace warren::kafka {

std::string encode_group_command(const GroupCommand& command) {
  return encode_fields(command);
}

std::optional<GroupCommand> decode_group_command(std::string_view payload) {
  return decode_fields<GroupCommand>(payload);
}

queue::Outcome GroupOutcome::encode() const {
  return {error == ErrorCode::none ? queue::OutcomeCode::ok : queue::OutcomeCode::rejected,
          value << 16 | static_cast<std::uint16_t>(error)};
}

GroupOutcome GroupOutcome::decode(queue::Outcome outcome) {
  const auto error = static_cast<ErrorCode>(static_cast<std::int16_t>(outcome.value));
  const queue::OutcomeCode expected =
      error == ErrorCode::none ? queue::OutcomeCode::ok : queue::OutcomeCode::rejected;
  if (outcome.code != expected) return {ErrorCode::coordinator_not_available};
  return {error, outcome.value >> 16};
}

}  // namespace warren::kafka
