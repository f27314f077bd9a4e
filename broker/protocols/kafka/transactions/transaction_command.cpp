#include "broker/protocols/kafka/transactions/transaction_command.h"

#include "broker/protocols/kafka/groups/field_codec.h"
#include "broker/protocols/kafka/groups/group_command.h"

namespace warren::kafka {

void TransactionCommand::set_catalog(const catalog::Snapshot& catalog) {
  const auto& epochs = catalog.topics().epochs;
  catalog_index = catalog.index();
  recovery = epochs.truncations.empty() ? 0 : static_cast<std::uint64_t>(epochs.latest);
}

std::string encode_transaction_command(const TransactionCommand& command) {
  return encode_fields(command);
}

std::optional<TransactionCommand> decode_transaction_command(std::string_view payload) {
  return decode_fields<TransactionCommand>(payload);
}

queue::Outcome TransactionOutcome::encode() const {
  queue::Outcome outcome = GroupOutcome{error, value}.encode();
  outcome.first_offset = static_cast<std::uint64_t>(producer_id);
  return outcome;
}

TransactionOutcome TransactionOutcome::decode(queue::Outcome outcome) {
  const GroupOutcome common = GroupOutcome::decode(outcome);
  return {common.error, common.value, static_cast<std::int64_t>(outcome.first_offset)};
}

}  // namespace warren::kafka
