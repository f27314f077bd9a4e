// The values that a client of the stream protocol sends and receives. Plain values.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace warren::stream_client {

inline constexpr std::uint16_t default_port = 5552, default_tls_port = 5551;

// The client chooses these ids. Each is valid on one connection.
enum class PublisherId : std::uint8_t {};
enum class SubscriptionId : std::uint8_t {};

using Properties = std::vector<std::pair<std::string, std::string>>;

struct Failure {
  // The codes that callers act on.
  static constexpr std::uint16_t no_stream = 2, stream_exists = 5, unavailable = 6, no_offset = 19;

  std::uint16_t code = 0;  // the broker's response code, or 0 if the connection failed
  std::string text;
};

template <typename Value = void>
using Answer = std::expected<Value, Failure>;
template <typename Value = void>
using Reply = std::function<void(Answer<Value>)>;

struct Address {
  std::string host;
  std::uint16_t port = 0;

  bool operator==(const Address&) const = default;
};

// The advertised addresses of a stream's nodes.
struct StreamNodes {
  Address leader;  // its port is 0 while the stream has no leader
  std::vector<Address> replicas;
};

// Where a subscription starts.
struct Start {
  enum class Kind : std::uint16_t { first = 1, last_chunk, next, offset, time_ms };

  Kind kind = Kind::first;
  std::uint64_t value = 0;  // for `offset` and `time_ms`
  bool all_chunks = false;  // RabbitMQ also delivers the chunks that hold its stored offsets
};

// A delivered chunk, whose checksum has been verified. It may begin before the requested offset.
struct Chunk {
  std::uint64_t first_offset = 0;
  std::uint32_t records = 0;
  std::uint16_t entries = 0;
  std::uint64_t timestamp_ms = 0;
  std::string_view data;           // the entries; see records::take_entry()
  bool has_filter_values = false;  // RabbitMQ has a Bloom filter for it, which it does not send
  bool is_internal = false;        // see Start::all_chunks

  std::uint64_t end() const { return first_offset + records; }
};

// The first offsets of a stream's oldest and newest chunk. RabbitMQ's own chunks count too.
struct ChunkRange {
  std::uint64_t first = 0, last = 0;
};

struct OutgoingEntry {
  std::uint64_t id = 0;
  std::string_view bytes;  // a whole entry, as a chunk has it
  std::optional<std::string_view> filter_value{};
};

}  // namespace warren::stream_client
