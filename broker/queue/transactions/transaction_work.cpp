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

  std::string_view index_key(const StreamIndex&) const override { return publish_.index_key; }
  DuplicateKey key_of(std::string_view header) const override {
    for (const auto& [name, key] : publish_.header_keys)
      if (name == header) return key;
    return {};
  }
  OrderKey order_key(std::string_view source) const override {
    for (const auto& [name, key] : publish_.order_keys)
      if (name == source) return key;
    return {};
  }

 private:
  const StagedPublish& publish_;
};

bool is_known_duplicate(const QueueRecord* record, const Enqueue& command) {
  if (record == nullptr || record->sealed) return false;
  if (command.sequence && record->publishers &&
      record->publishers->knows(command.sequence, command.stamp))
    return true;
  // The key may end before the commit, but the message is a duplicate now.
  if (command.duplicate && record->message_keys->contains(command.duplicate)) return true;
  const DuplicateWindow::Bounds& bounds = record->settings->duplicates;
  return bounds.keys > 0 && command.duplicate &&
         record->duplicates->surely_knows(command.duplicate, command.stamp, bounds, 0);
}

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
  publish.preparation = command.preparation;
  if (command.restored != nullptr) publish.restored = *command.restored;
  publish.queues.reserve(command.queues.size());
  for (QueueId id : command.queues) {
    const QueueRecord* record = machine.find(id);
    if (std::ranges::find(command.full, id) != command.full.end()) {
      publish.full.push_back(id);
      if (record != nullptr && record->index) record->index->count_refusal();
      has_refused_publish |= !is_known_duplicate(record, command);
      continue;
    }
    publish.queues.push_back(id);
    if (record == nullptr || command.headers == nullptr) continue;
    if (record->index) publish.index_key = command.headers->index_key(*record->index);
    if (const std::string& source = record->settings->order_key; !source.empty())
      publish.order_keys.emplace_back(source, command.headers->order_key(source));
    if (!record->keys) continue;
    const std::string& header = record->settings->stream->compaction_key;
    publish.header_keys.emplace_back(header, command.headers->key_of(header));
  }
}

void TransactionWork::add_part_command(Outcome checked) {
  ++part_commands;
  if (checked.code != OutcomeCode::ok) refusal = TransactionRefusal::stale;
}

std::uint64_t TransactionWork::items() const {
  std::uint64_t count = publishes.size() + part_commands;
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

bool TransactionWork::publish(Machine& machine, BodyReferences& bodies, Stamp now,
                              Effects& effects) const {
  bool all_accepted = true;
  std::vector<QueueId> with_full;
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
    if (!publish.full.empty()) {
      with_full = publish.queues;
      with_full.insert(with_full.end(), publish.full.begin(), publish.full.end());
      command.queues = with_full;
      command.full = publish.full;
    }
    command.is_committed = publish.full.empty();
    command.headers = &headers;
    command.preparation = publish.preparation;
    if (publish.restored) command.restored = &publish.restored;
    const OutcomeCode code = machine.enqueue(command, effects).code;
    all_accepted &= code == OutcomeCode::ok || code == OutcomeCode::queue_gone;
    bodies.release_entry(publish.message.entry, effects);
  }
  return all_accepted;
}

void TransactionWork::settle(Machine& machine, Effects& effects) const {
  for (const StagedSettle& settle : settles)
    machine.settle(settle.queue, settle.kind, settle.messages, effects, settle.annotations);
}

void TransactionWork::requeue(Machine& machine, Effects& effects) const {
  for (const StagedSettle& settle : settles)
    machine.settle(settle.queue, SettleKind::requeue_lost, settle.messages, effects);
}

void TransactionWork::roll_back(Machine& machine, BodyReferences& bodies, Effects& effects) const {
  for (const StagedPublish& publish : publishes) {
    bodies.drop_upload(retained_upload(publish.message), effects);
    bodies.release_entry(publish.message.entry, effects);
  }
  requeue(machine, effects);
}

}  // namespace warren::queue
