// Encoded: how many, then each: its id, where it lies, its sizes, its priority, time to live, each
// plus one or 0, its delay, whether it has a key of duplicates, and that, when it is due, and how
// many questions are left, and the last one. Then what was committed.
#include "broker/queue/state/prepared_messages.h"

#include "broker/base/check.h"
#include "broker/queue/preparation.h"
#include "broker/queue/state/duplicate_key_codec.h"

namespace warren::queue {

namespace {

void encode_message(ByteWriter& out, const PreparedMessage& message) {
  out.varint(message.id.entry.value);
  out.varint(message.id.slot.value);
  out.varint(message.size);
  out.varint(message.properties);
  out.varint(message.priority ? *message.priority + 1u : 0);
  out.varint(message.ttl_ms ? *message.ttl_ms + 1 : 0);
  out.varint(message.delay_ms);
  out.boolean(bool(message.duplicate));
  if (message.duplicate) encode_key(out, message.duplicate);
  out.varint(message.due.value);
  out.u8(message.questions);
  out.varint(message.question.value);
}

// False: malformed.
bool decode_message(ByteReader& in, PreparedMessage& message) {
  message.id.entry = EntryIndex(in.varint());
  message.id.slot = Slot(static_cast<std::uint32_t>(in.varint()));
  message.size = static_cast<std::uint32_t>(in.varint());
  message.properties = static_cast<std::uint32_t>(in.varint());
  const std::uint64_t priority = in.varint();
  if (priority > 0) message.priority = static_cast<std::uint8_t>(priority - 1);
  if (const std::uint64_t ttl = in.varint(); ttl > 0) message.ttl_ms = ttl - 1;
  message.delay_ms = in.varint();
  if (in.boolean()) message.duplicate = decode_key(in);
  message.due = Stamp(in.varint());
  message.questions = in.u8();
  message.question = DeadLetterNumber(in.varint());
  return in.ok() && message.id.entry && priority <= 256 &&
         (message.questions <= most_questions || message.questions == endless_questions);
}

DuplicateKey rollback_key(const DuplicateKey& id) {
  return {~id.high, ~id.low};
}

}  // namespace

void PreparedMessages::add(const DuplicateKey& id, const PreparedMessage& message) {
  CHECK(messages_.try_emplace(id, message).second, "message {}.{} is prepared twice",
        message.id.entry, message.id.slot);
  if (message.due) due_.emplace(message.due, id);
  octets_ += message.size;
  property_bytes_ += message.properties;
  committed_.forget(id);
}

std::optional<PreparedMessage> PreparedMessages::take(const DuplicateKey& id) {
  auto taken = messages_.extract(id);
  if (taken.empty()) return std::nullopt;
  due_.erase({taken.mapped().due, id});
  octets_ -= taken.mapped().size;
  property_bytes_ -= taken.mapped().properties;
  return taken.mapped();
}

const PreparedMessage* PreparedMessages::first_due(Stamp now) const {
  if (due_.empty() || due_.begin()->first > now) return nullptr;
  return &messages_.at(due_.begin()->second);
}

std::optional<PreparedMessage> PreparedMessages::take_due(Stamp now, DeadLetterNumber question) {
  if (first_due(now) == nullptr) return std::nullopt;
  const DuplicateKey id = due_.begin()->second;
  PreparedMessage& message = messages_.at(id);
  if (message.questions == 0) return take(id);
  const PreparedMessage before = message;
  if (message.questions != endless_questions) --message.questions;
  message.question = question;
  postpone(now);
  return before;
}

void PreparedMessages::postpone(Stamp now) {
  const DuplicateKey id = due_.begin()->second;
  PreparedMessage& message = messages_.at(id);
  message.due = now.next(question_interval_ms);
  due_.erase(due_.begin());
  due_.emplace(message.due, id);
}

void PreparedMessages::clear() {
  messages_.clear();
  due_.clear();
  octets_ = property_bytes_ = 0;
}

void PreparedMessages::note_committed(const DuplicateKey& id, Stamp now) {
  if (!was_committed(id, now)) committed_.add(id, now, committed_bounds);
}

void PreparedMessages::note_rolled_back(const DuplicateKey& id, Stamp now) {
  note_committed(rollback_key(id), now);
}

bool PreparedMessages::knows(const DuplicateKey& id, Stamp now) {
  return waits(id) || was_committed(id, now) || was_committed(rollback_key(id), now);
}

void PreparedMessages::merge_committed(DuplicateWindow saved, const TimeShift& shift) {
  for (const auto& [id, message] : messages_)
    saved.forget(id);
  committed_.merge(saved, shift, committed_bounds);
}

std::size_t PreparedMessages::memory_octets() const {
  constexpr std::size_t nodes = 96;  // of the map and the set, estimated
  constexpr std::size_t each =
      nodes + sizeof(PreparedMessage) + 2 * sizeof(DuplicateKey) + sizeof(Stamp);
  return sizeof(*this) + messages_.size() * each + committed_.memory_octets();
}

void PreparedMessages::encode(ByteWriter& out) const {
  out.varint(messages_.size());
  for (const auto& [id, message] : messages_) {
    encode_key(out, id);
    encode_message(out, message);
  }
  committed_.encode(out);
}

bool PreparedMessages::decode(ByteReader& in) {
  const std::uint64_t count = in.varint();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const DuplicateKey id = decode_key(in);
    PreparedMessage message;
    if (!decode_message(in, message) || waits(id)) return false;
    add(id, message);
  }
  return in.ok() && committed_.decode(in);
}

}  // namespace warren::queue
