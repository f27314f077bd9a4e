#include "broker/queue/stream/producer_command.h"

#include <utility>

#include "broker/base/codec.h"
#include "broker/queue/state/queue_table.h"

namespace warren::queue {

std::string ProducerCommand::encode() const {
  ByteWriter out;
  out.u8(std::to_underlying(action));
  out.varint(stream.value);
  out.string(name);
  return out.take();
}

std::optional<ProducerCommand> ProducerCommand::decode(std::string_view payload) {
  ByteReader in(payload);
  const ProducerCommand command{static_cast<Action>(in.u8()), QueueId(in.varint()), in.string()};
  if (!in.ok() || !in.at_end() || command.action > Action::remove) return std::nullopt;
  return command;
}

Outcome ProducerCommand::apply(QueueTable& queues) const {
  QueueRecord* record = queues.find(stream);
  if (record == nullptr) return {};
  if (record->sealed) return {OutcomeCode::queue_gone, 0};
  const std::optional<std::uint64_t> id = record->producers->last_id(name);
  if (action == Action::read || !id) return {OutcomeCode::ok, id.value_or(0)};
  record->producers.edit().remove(name);
  queues.mark_changed(stream);
  return {OutcomeCode::ok, 1};
}

}  // namespace warren::queue
