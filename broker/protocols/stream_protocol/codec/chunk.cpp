#include "broker/protocols/stream_protocol/codec/chunk.h"

namespace warren::stream_protocol {

namespace {

constexpr std::uint8_t chunk_magic = 0x50;

void chunk_fields(auto& chunk, auto& io) {
  std::uint8_t magic = chunk_magic;
  // RabbitMQ sends the lengths of a trailer and a filter, but never their bytes.
  std::uint32_t trailer_bytes = 0;
  std::pair<std::uint8_t, std::uint16_t> reserved{};
  io(magic, chunk.type, chunk.entries, chunk.records, chunk.timestamp_ms, chunk.epoch,
     chunk.first_offset, chunk.checksum, chunk.data_bytes, trailer_bytes, chunk.filter_bytes,
     reserved);
  io.require(magic == chunk_magic);
}

}  // namespace

void encode_deliver_head(std::string& out, const DeliverHead& head) {
  const std::size_t start =
      begin_frame(out, request(Key::deliver), head.committed_chunk_id ? 2 : 1);
  WireWriter write(out);
  write(head.subscription);
  if (head.committed_chunk_id) write(*head.committed_chunk_id);
  chunk_fields(head.chunk, write);
  end_frame(out, start, head.chunk.data_bytes);
}

std::optional<Deliver> decode_deliver(const Frame& frame) {
  Deliver deliver;
  WireReader read(frame.content);
  read.require(frame.version == 1 || frame.version == 2);
  read(deliver.head.subscription);
  if (frame.version == 2) deliver.head.committed_chunk_id = read.number<std::uint64_t>();
  chunk_fields(deliver.head.chunk, read);
  deliver.entries = read.take(deliver.head.chunk.data_bytes);
  if (!read.ok()) return std::nullopt;
  return deliver;
}

}  // namespace warren::stream_protocol
