#include "broker/queue/stream/stream_trim.h"

#include "broker/base/codec.h"

namespace warren::queue {

std::string StreamTrim::encode() const {
  ByteWriter out;
  out.varint(stream.value);
  out.varint(below ? below->value + 1 : 0);
  return out.take();
}

std::optional<StreamTrim> StreamTrim::decode(std::string_view payload) {
  ByteReader in(payload);
  StreamTrim trim{QueueId(in.varint()), std::nullopt};
  if (const std::uint64_t offset = in.varint(); offset != 0) trim.below = Ordinal(offset - 1);
  return in.ok() && in.at_end() ? std::optional(trim) : std::nullopt;
}

}  // namespace warren::queue
