#include "broker/queue/backup/saved_state.h"

#include <utility>

namespace warren::queue {

void SavedState::encode(ByteWriter& out) const {
  out.u8(std::to_underlying(part));
  out.varint(queue.value);
  out.string(vhost);
  out.string(queue_name);
  out.zigzag(wall_ahead_ms);
  out.string(bytes);
}

std::optional<SavedState> SavedState::decode(ByteReader& in) {
  const SavedState state{PartId{in.u8()}, QueueId(in.varint()), in.string(),
                         in.string(),     in.zigzag(),          in.string()};
  if (!in.ok() || state.part == level_3_part) return std::nullopt;
  return state;
}

PartCommand restore_to_queue(const SavedState& state, QueueId target, std::uint64_t wall_ms) {
  ByteWriter payload;
  payload.varint(state.group_time(wall_ms).value);
  payload.raw(state.bytes);
  return {{}, state.part, payload.take(), target};
}

}  // namespace warren::queue
