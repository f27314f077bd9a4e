#include "broker/queue_group/moves/move_queries.h"

#include "broker/base/codec.h"
#include "broker/queue/moves/id_map.h"

namespace warren::queue_group {

Bytes encode_places(std::span<const MessagePlace> places) {
  ByteWriter out;
  for (const MessagePlace& place : places) {
    out.varint(place.ordinal.value);
    queue::encode_message_id(out, place.id);
    out.varint(place.parts.size());
    for (const MessageId part : place.parts)
      queue::encode_message_id(out, part);
  }
  return Bytes(out.take());
}

std::optional<std::vector<MessagePlace>> decode_places(std::string_view bytes) {
  std::vector<MessagePlace> places;
  for (ByteReader in(bytes); !in.at_end();) {
    places.push_back({Ordinal(in.varint()), queue::decode_message_id(in)});
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
      places.back().parts.push_back(queue::decode_message_id(in));
    if (!in.ok()) return std::nullopt;
  }
  return places;
}

Bytes MoveProgress::encode() const {
  ByteWriter out;
  out.string(waiting_for);
  out.varint(bytes_copied);
  out.varint(bytes_total);
  return Bytes(out.take());
}

std::optional<MoveProgress> MoveProgress::decode(std::string_view bytes) {
  ByteReader in(bytes);
  MoveProgress progress{std::string(in.string()), in.varint(), in.varint()};
  if (!in.ok() || !in.at_end()) return std::nullopt;
  return progress;
}

}  // namespace warren::queue_group
