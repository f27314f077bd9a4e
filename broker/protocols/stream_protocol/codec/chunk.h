// The Deliver frame, which carries one chunk. Pure.
//
//   subscription u8 | [version 2: committed chunk id u64] | chunk header | entries
//   chunk header, 48 bytes:  0x50 | type u8 | entries u16 | records u32 | timestamp i64 | epoch u64
//     | first offset u64 | CRC-32 u32 | data length u32 | trailer length u32 | filter size u8 | 0
//     u24
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/stream_protocol/codec/frame.h"

namespace warren::stream_protocol {

inline constexpr std::size_t chunk_header_bytes = 48;
inline constexpr std::size_t max_chunk_entries = 0xffff;

struct ChunkHeader {
  std::uint8_t type = 0;  // 0 for records; RabbitMQ has others for its stored offsets
  std::uint16_t entries = 0;
  std::uint32_t records = 0;
  std::int64_t timestamp_ms = 0;
  std::uint64_t epoch = 0;
  std::uint64_t first_offset = 0;
  std::uint32_t checksum = 0;  // zlib's CRC-32 of the entries
  std::uint32_t data_bytes = 0;
  std::uint8_t filter_bytes = 0;  // of RabbitMQ's Bloom filter; 0 if no entry has a filter value
};

struct DeliverHead {
  std::uint8_t subscription = 0;
  std::optional<std::uint64_t> committed_chunk_id;  // set in version 2
  ChunkHeader chunk;
};

struct Deliver {
  DeliverHead head;
  std::string_view entries;  // points into the frame
};

// Appends the frame up to its entries. Exactly `head.chunk.data_bytes` must follow.
void encode_deliver_head(std::string& out, const DeliverHead& head);
// Returns nothing if the frame is malformed. It checks neither the entries nor their checksum.
std::optional<Deliver> decode_deliver(const Frame& frame);

}  // namespace warren::stream_protocol
