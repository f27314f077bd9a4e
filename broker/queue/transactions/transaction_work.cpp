#include "broker/queue/transactions/transaction_work.h"

#include <algorithm>

#include "broker/queue/state/machine.h"

namespace warren::queue {

namespace {

// No node has id 0, so no session's end drops this upload.
UploadKey retained_upload(MessageId message) {
  return {{NodeId(0), Incarnation(message.entry.value)},
          UploadId(std::uint64_t{message.slot.value} + 1)};
}

class StagedHeaderKeys final : public HeaderKeys {
 public:
  explicit StagedHeaderKeys(const StagedPublish& publish) : publish_(publish) {}

  std::string_view mqtt_topic() const override { return publish_.topic; }
  DuplicateKey key_of(std::string_view header) const override {
    for (const auto& [name, key] : publish_.header_keys)
      if (name == header) return key;
    return {};
  }

 private:
  const StagedPublish& publish_;
};

}  // namespace

void TransactionWork::add(const Enqueue& command, const Machine& machine) {
  has_full_queue |= !command.full.empty();
  StagedPublish& publish = publishes.emplace_back();
  publish.message = command.message;
  publish.size = command.size;
  publish.properties = command.properties;
  publish.priority = command.priority;
  publish.ttl_ms = command.ttl_ms;
  publish.delay_ms = command.delay_ms;
  publish.upload = command.upload;
  publish.upload_bytes = command.upload_octets;
  publish.duplicate = command.duplicate;
  publish.publisher = command.sequence.publisher;
  publish.sequence = command.sequence.sequence;
  publish.queues.reserve(command.queues.size());
  for (QueueId id : command.queues) {
    if (std::ranges::find(command.full, id) != command.full.end()) continue;
    publish.queues.push_back(id);
    const QueueRecord* record = machine.find(id);
    if (record == nullptr || command.headers == nullptr) continue;
    if (record->retained) publish.topic = command.headers->mqtt_topic();
    if (!record->keys) continue;
    const std::string& header = record->settings->stream->compaction_key;
    publish.header_keys.emplace_back(header, command.headers->key_of(header));
  }
}

Outcome TransactionWork::add(const MqttOperation& operation, const Machine& machine, Stamp now) {
  mqtt_operations.push_back(operation);
  const MqttRefusal reason = machine.mqtt_sessions().check_staged(operation, now);
  if (reason == MqttRefusal::none) return {};
  refusal = TransactionRefusal::stale;
  return {OutcomeCode::rejected, std::to_underlying(reason)};
}

std::uint64_t TransactionWork::items() const {
  std::uint64_t count = publishes.size() + mqtt_operations.size();
  for (const StagedSettle& settle : settles)
    count += settle.messages.size();
  return count;
}

void TransactionWork::retain(BodyReferences& bodies) {
  for (const StagedPublish& publish : publishes) {
    bodies.add_message(publish.message, 1);
    if (publish.upload_bytes == 0) continue;
    const std::uint64_t bytes =
        bodies.rename_upload(publish.upload, retained_upload(publish.message));
    if (bytes != publish.upload_bytes) refusal = TransactionRefusal::incomplete;
  }
}

void TransactionWork::commit(Machine& machine, BodyReferences& bodies, Stamp now,
                             Effects& effects) const {
  for (const StagedPublish& publish : publishes) {
    const StagedHeaderKeys headers(publish);
    Enqueue command;
    command.message = publish.message;
    command.size = publish.size;
    command.properties = publish.properties;
    command.priority = publish.priority;
    command.stamp = now;
    command.ttl_ms = publish.ttl_ms;
    command.delay_ms = publish.delay_ms;
    if (publish.upload_bytes > 0) command.upload = retained_upload(publish.message);
    command.upload_octets = publish.upload_bytes;
    command.duplicate = publish.duplicate;
    command.sequence = {publish.publisher, publish.sequence};
    command.queues = publish.queues;
    command.headers = &headers;
    machine.enqueue(command, effects);
    bodies.release_entry(publish.message.entry, effects);
  }
  for (const StagedSettle& settle : settles)
    machine.settle(settle.queue, settle.kind, settle.messages, effects, settle.annotations);
}

void TransactionWork::roll_back(Machine& machine, BodyReferences& bodies, Effects& effects) const {
  for (const StagedPublish& publish : publishes) {
    bodies.drop_upload(retained_upload(publish.message), effects);
    bodies.release_entry(publish.message.entry, effects);
  }
  for (const StagedSettle& settle : settles)
    machine.settle(settle.queue, SettleKind::requeue_lost, settle.messages, effects);
}

}  // namespace warren::queue
