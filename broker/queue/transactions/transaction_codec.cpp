// Fields are varints in the order of their declaration. A list starts with its length, and an
// optional value with a boolean. A step's first byte has its action and flags, and is below 128.
// A `begin` step has only that byte.
#include "broker/queue/transactions/transaction_codec.h"

#include <utility>

#include "broker/queue/preparation.h"
#include "broker/queue/state/duplicate_key_codec.h"

namespace warren::queue {

namespace {

constexpr unsigned skips_full_flag = 0x10, skips_unreachable_flag = 0x20;
constexpr unsigned is_partial_flag = 0x08, allows_partial_flag = 0x40;
constexpr unsigned all_step_flags =
    skips_full_flag | skips_unreachable_flag | is_partial_flag | allows_partial_flag;

// A publish has one byte of flags for these optional fields, which follow it.
constexpr std::uint8_t staged_duplicate = 1, staged_index_key = 2, staged_full = 4;
constexpr std::uint8_t staged_order_keys = 8;                     // feature level 4
constexpr std::uint8_t staged_commit = 16, staged_rollback = 32;  // level 6: they may be data

void encode_staged_id(ByteWriter& out, MessageId message) {
  out.varint(message.entry.value);
  out.varint(message.slot.value);
}

MessageId decode_staged_id(ByteReader& in) {
  return {EntryIndex(in.varint()), Slot(static_cast<std::uint32_t>(in.varint()))};
}

void encode_staged_queues(ByteWriter& out, const std::vector<QueueId>& queues) {
  out.varint(queues.size());
  for (QueueId queue : queues)
    out.varint(queue.value);
}

void decode_staged_queues(ByteReader& in, std::vector<QueueId>& queues) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    queues.emplace_back(in.varint());
}

void encode_staged_order_keys(ByteWriter& out, const StagedPublish& publish) {
  out.varint(publish.order_keys.size());
  for (const auto& [source, key] : publish.order_keys) {
    out.string(source);
    out.u64_be(key.value);
  }
}

void decode_staged_order_keys(ByteReader& in, StagedPublish& publish) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::string_view source = in.string();
    publish.order_keys.emplace_back(std::string(source), OrderKey(in.u64_be()));
  }
}

std::uint8_t staged_decision_flag(const Preparation& preparation) {
  if (!preparation.may_be_data) return 0;
  return preparation.step == PrepareStep::commit ? staged_commit : staged_rollback;
}

void encode_staged_publish(ByteWriter& out, const StagedPublish& publish) {
  encode_staged_id(out, publish.message);
  out.varint(publish.size);
  out.varint(publish.properties);
  out.boolean(publish.priority.has_value());
  if (publish.priority) out.varint(*publish.priority);
  out.boolean(publish.ttl_ms.has_value());
  if (publish.ttl_ms) out.varint(*publish.ttl_ms);
  out.varint(publish.delay_ms);
  out.varint(publish.upload_bytes);
  out.u8(static_cast<std::uint8_t>((publish.duplicate ? staged_duplicate : 0) |
                                   (publish.index_key.empty() ? 0 : staged_index_key) |
                                   (publish.full.empty() ? 0 : staged_full) |
                                   (publish.order_keys.empty() ? 0 : staged_order_keys) |
                                   staged_decision_flag(publish.preparation)));
  if (publish.preparation.may_be_data) encode_key(out, publish.preparation.id);
  if (publish.duplicate) encode_key(out, publish.duplicate);
  if (!publish.index_key.empty()) out.string(publish.index_key);
  if (!publish.full.empty()) encode_staged_queues(out, publish.full);
  if (!publish.order_keys.empty()) encode_staged_order_keys(out, publish);
  out.string(publish.publisher);
  out.varint(publish.sequence);
  encode_staged_queues(out, publish.queues);
  out.varint(publish.header_keys.size());
  for (const auto& [header, key] : publish.header_keys) {
    out.string(header);
    encode_key(out, key);
  }
}

bool decode_staged_publish(ByteReader& in, StagedPublish& publish) {
  publish.message = decode_staged_id(in);
  publish.size = static_cast<std::uint32_t>(in.varint());
  publish.properties = static_cast<std::uint32_t>(in.varint());
  if (in.boolean()) publish.priority = static_cast<std::uint8_t>(in.varint());
  if (in.boolean()) publish.ttl_ms = in.varint();
  publish.delay_ms = in.varint();
  publish.upload_bytes = in.varint();
  const std::uint8_t flags = in.u8();
  if ((flags & (staged_commit | staged_rollback)) != 0)
    publish.preparation = {
        .id = decode_key(in),
        .step = (flags & staged_commit) != 0 ? PrepareStep::commit : PrepareStep::roll_back,
        .is_kept = true,
        .may_be_data = true};
  if ((flags & staged_duplicate) != 0) publish.duplicate = decode_key(in);
  if ((flags & staged_index_key) != 0) publish.index_key = in.string();
  if ((flags & staged_full) != 0) decode_staged_queues(in, publish.full);
  if ((flags & staged_order_keys) != 0) decode_staged_order_keys(in, publish);
  publish.publisher = in.string();
  publish.sequence = in.varint();
  decode_staged_queues(in, publish.queues);
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::string_view header = in.string();
    publish.header_keys.emplace_back(std::string(header), decode_key(in));
  }
  const PublisherSequence sequence{publish.publisher, publish.sequence};
  return in.ok() && publish.message.entry && (!sequence || sequence.is_valid());
}

}  // namespace

void encode_transaction_id(ByteWriter& out, const TransactionId& id) {
  out.varint(id.session.node.value);
  out.varint(id.session.incarnation.value);
  out.varint(id.time);
  out.varint(id.coordinator);
}

bool decode_transaction_id(ByteReader& in, TransactionId& id) {
  id.session.node = NodeId(static_cast<std::uint32_t>(in.varint()));
  id.session.incarnation = Incarnation(in.varint());
  id.time = in.varint();
  id.coordinator = in.varint();
  return in.ok() && id.session.node;
}

void encode_transaction_step(ByteWriter& out, const TransactionStep& step) {
  out.u8(static_cast<std::uint8_t>(
      std::to_underlying(step.action) | (step.skips_full ? skips_full_flag : 0u) |
      (step.skips_unreachable ? skips_unreachable_flag : 0u) |
      (step.allows_partial ? allows_partial_flag : 0u) | (step.is_partial ? is_partial_flag : 0u)));
  if (step.action == TransactionAction::begin) return;
  encode_transaction_id(out, step.id);
  out.varint(step.primary.value);
  out.varint(step.items);
  out.varint(step.secondaries.size());
  for (GroupId group : step.secondaries)
    out.varint(group.value);
}

bool decode_transaction_step(ByteReader& in, TransactionStep& step) {
  const unsigned first = in.u8();
  step.action = static_cast<TransactionAction>(first & ~all_step_flags);
  step.skips_full = (first & skips_full_flag) != 0;
  step.skips_unreachable = (first & skips_unreachable_flag) != 0;
  step.allows_partial = (first & allows_partial_flag) != 0;
  step.is_partial = (first & is_partial_flag) != 0;
  if (step.action == TransactionAction::begin) return in.ok();
  if (step.action > TransactionAction::forget || !decode_transaction_id(in, step.id)) return false;
  step.primary = GroupId(static_cast<std::uint32_t>(in.varint()));
  step.items = in.varint();
  for (std::uint64_t left = in.varint(); left > 0; --left)
    if (!step.secondaries.emplace_back(static_cast<std::uint32_t>(in.varint()))) return false;
  return in.ok() && step.primary;
}

void encode_transaction_work(ByteWriter& out, const TransactionWork& work) {
  out.varint(work.publishes.size());
  for (const StagedPublish& publish : work.publishes)
    encode_staged_publish(out, publish);
  out.varint(work.settles.size());
  for (const StagedSettle& settle : work.settles) {
    out.varint(settle.queue.value);
    out.u8(std::to_underlying(settle.kind));
    out.varint(settle.messages.size());
    for (MessageId message : settle.messages)
      encode_staged_id(out, message);
    out.string(settle.annotations);
  }
}

bool decode_transaction_work(ByteReader& in, TransactionWork& work) {
  for (std::uint64_t left = in.varint(); left > 0; --left)
    if (!decode_staged_publish(in, work.publishes.emplace_back())) return false;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    StagedSettle& settle = work.settles.emplace_back();
    settle.queue = QueueId(in.varint());
    settle.kind = static_cast<SettleKind>(in.u8());
    if (settle.kind > SettleKind::requeue_lost) return false;
    for (std::uint64_t messages = in.varint(); messages > 0 && in.ok(); --messages)
      settle.messages.push_back(decode_staged_id(in));
    settle.annotations = in.string();
  }
  return in.ok();
}

}  // namespace warren::queue
