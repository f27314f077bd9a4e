#include "broker/queue/moves/id_map.h"

#include <iterator>

namespace warren::queue {

void IdMap::add(MessageId from, MessageId to) {
  if (const auto after = runs_.upper_bound(from); after != runs_.begin()) {
    auto& [first, run] = *std::prev(after);
    if (from == MessageId{first.entry, first.slot.next(run.count)} &&
        to == MessageId{run.to.entry, run.to.slot.next(run.count)}) {
      ++run.count;
      return;
    }
  }
  runs_.emplace(from, Run{to, 1});
}

std::optional<MessageId> IdMap::find(MessageId from) const {
  const auto after = runs_.upper_bound(from);
  if (after == runs_.begin()) return std::nullopt;
  const auto& [first, run] = *std::prev(after);
  const std::uint32_t offset = from.slot.value - first.slot.value;
  if (from.entry != first.entry || offset >= run.count) return std::nullopt;
  return MessageId{run.to.entry, run.to.slot.next(offset)};
}

void IdMap::encode(ByteWriter& out) const {
  out.varint(runs_.size());
  for (const auto& [first, run] : runs_) {
    encode_message_id(out, first);
    encode_message_id(out, run.to);
    out.varint(run.count);
  }
}

bool IdMap::decode(ByteReader& in) {
  const std::uint64_t count = in.varint();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    Run& run = runs_[decode_message_id(in)];
    run.to = decode_message_id(in);
    run.count = static_cast<std::uint32_t>(in.varint());
  }
  return in.ok() && runs_.size() == count;
}

void encode_message_id(ByteWriter& out, MessageId id) {
  out.varint(id.entry.value);
  out.varint(id.slot.value);
}

MessageId decode_message_id(ByteReader& in) {
  const EntryIndex entry(in.varint());
  return {entry, Slot(static_cast<std::uint32_t>(in.varint()))};
}

}  // namespace warren::queue
