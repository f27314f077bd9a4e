// The commands of RabbitMQ's stream protocol, in both directions, as plain values. Each lists its
// fields in wire order, for the generic codec in frame.h. Publish and Deliver carry records, and
// have their own codecs in publish.h and chunk.h. Pure. Source: RabbitMQ 4.2's PROTOCOL.adoc.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace warren::stream_protocol {

enum class Key : std::uint16_t {
  declare_publisher = 1,
  publish = 2,
  publish_confirm = 3,
  publish_error = 4,
  query_publisher_sequence = 5,
  delete_publisher = 6,
  subscribe = 7,
  deliver = 8,
  credit = 9,
  store_offset = 10,
  query_offset = 11,
  unsubscribe = 12,
  create = 13,
  delete_stream = 14,
  metadata = 15,
  metadata_update = 16,
  peer_properties = 17,
  sasl_handshake = 18,
  sasl_authenticate = 19,
  tune = 20,
  open = 21,
  close = 22,
  heartbeat = 23,
  route = 24,
  partitions = 25,
  consumer_update = 26,
  exchange_command_versions = 27,
  stream_stats = 28,
  create_super_stream = 29,
  delete_super_stream = 30,
  resolve_offset_spec = 31,  // RabbitMQ 4.3
};

enum class Code : std::uint16_t {
  ok = 1,
  stream_does_not_exist = 2,
  subscription_id_already_exists = 3,
  subscription_id_does_not_exist = 4,
  stream_already_exists = 5,
  stream_not_available = 6,
  sasl_mechanism_not_supported = 7,
  authentication_failure = 8,
  sasl_error = 9,
  sasl_challenge = 10,
  sasl_authentication_failure_loopback = 11,
  virtual_host_access_failure = 12,
  unknown_frame = 13,
  frame_too_large = 14,
  internal_error = 15,
  access_refused = 16,
  precondition_failed = 17,
  publisher_does_not_exist = 18,
  no_offset = 19,
  sasl_cannot_change_mechanism = 20,
  sasl_cannot_change_username = 21,
};

// For logs and errors, such as "stream does not exist".
std::string_view describe(Code code);

// The longest name of a publisher or of a stored offset, in bytes.
inline constexpr std::size_t max_reference_bytes = 255;

using Properties = std::vector<std::pair<std::string, std::string>>;
// Returns the last value of `key`.
std::optional<std::string_view> find_property(const Properties& properties, std::string_view key);

enum class OffsetType : std::uint16_t { none, first, last, next, offset, timestamp };

struct OffsetSpec {
  OffsetType type = OffsetType::none;
  std::uint64_t value = 0;  // an offset, or signed milliseconds since the Unix epoch

  bool has_value() const { return type == OffsetType::offset || type == OffsetType::timestamp; }
  static void fields(auto& self, auto& io) {
    io(self.type);
    io.require(self.type <= OffsetType::timestamp);
    if (self.has_value()) io(self.value);
  }
};

// The key of a frame on the wire. A response has its request's key with the top bit set.
enum class WireKey : std::uint16_t {};
inline constexpr std::uint16_t response_bit = 0x8000;
constexpr WireKey request(Key key) {
  return WireKey{std::to_underlying(key)};
}
constexpr WireKey response(Key key) {
  return static_cast<WireKey>(std::to_underlying(key) | response_bit);
}

// The response to any request that returns only a code. encode() takes its key as an argument.
struct Response {
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code); }
};

struct PeerProperties {
  static constexpr WireKey key = request(Key::peer_properties);
  std::uint32_t correlation = 0;
  Properties properties;
  static void fields(auto& self, auto& io) { io(self.correlation, self.properties); }
};

struct PeerPropertiesResponse {
  static constexpr WireKey key = response(Key::peer_properties);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  Properties properties;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.properties); }
};

struct SaslHandshake {
  static constexpr WireKey key = request(Key::sasl_handshake);
  std::uint32_t correlation = 0;
  static void fields(auto& self, auto& io) { io(self.correlation); }
};

struct SaslHandshakeResponse {
  static constexpr WireKey key = response(Key::sasl_handshake);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::vector<std::string> mechanisms;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.mechanisms); }
};

struct SaslAuthenticate {
  static constexpr WireKey key = request(Key::sasl_authenticate);
  std::uint32_t correlation = 0;
  std::string mechanism;
  std::string data;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.mechanism);
    io.bytes(self.data);
  }
};

struct SaslAuthenticateResponse {
  static constexpr WireKey key = response(Key::sasl_authenticate);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::string challenge;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.code);
    if (self.code == Code::sasl_challenge) io.bytes(self.challenge);
  }
};

// Clients answer with either key. Zero means no limit, or no heartbeats.
struct Tune {
  static constexpr WireKey key = request(Key::tune);
  std::uint32_t frame_max = 0;
  std::uint32_t heartbeat_seconds = 0;
  static void fields(auto& self, auto& io) { io(self.frame_max, self.heartbeat_seconds); }
};

struct Open {
  static constexpr WireKey key = request(Key::open);
  std::uint32_t correlation = 0;
  std::string vhost;
  static void fields(auto& self, auto& io) { io(self.correlation, self.vhost); }
};

struct OpenResponse {
  static constexpr WireKey key = response(Key::open);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  Properties properties;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.code);
    io.optional(self.properties);
  }
};

struct Close {
  static constexpr WireKey key = request(Key::close);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::string reason;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.reason); }
};

struct Heartbeat {
  static constexpr WireKey key = request(Key::heartbeat);
  static void fields(auto&, auto&) {}
};

struct CommandVersions {
  Key command{};
  std::uint16_t min = 0;
  std::uint16_t max = 0;
  static void fields(auto& self, auto& io) { io(self.command, self.min, self.max); }
};

struct ExchangeCommandVersions {
  static constexpr WireKey key = request(Key::exchange_command_versions);
  std::uint32_t correlation = 0;
  std::vector<CommandVersions> commands;
  static void fields(auto& self, auto& io) { io(self.correlation, self.commands); }
};

struct ExchangeCommandVersionsResponse {
  static constexpr WireKey key = response(Key::exchange_command_versions);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::vector<CommandVersions> commands;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.commands); }
};

// Without a reference, nothing is deduplicated.
struct DeclarePublisher {
  static constexpr WireKey key = request(Key::declare_publisher);
  std::uint32_t correlation = 0;
  std::uint8_t publisher = 0;
  std::string reference;
  std::string stream;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.publisher, self.reference, self.stream);
  }
};

struct DeletePublisher {
  static constexpr WireKey key = request(Key::delete_publisher);
  std::uint32_t correlation = 0;
  std::uint8_t publisher = 0;
  static void fields(auto& self, auto& io) { io(self.correlation, self.publisher); }
};

struct PublishConfirm {
  static constexpr WireKey key = request(Key::publish_confirm);
  std::uint8_t publisher = 0;
  std::vector<std::uint64_t> ids;
  static void fields(auto& self, auto& io) { io(self.publisher, self.ids); }
};

struct PublishError {
  static constexpr WireKey key = request(Key::publish_error);
  std::uint8_t publisher = 0;
  std::vector<std::pair<std::uint64_t, Code>> errors;
  static void fields(auto& self, auto& io) { io(self.publisher, self.errors); }
};

struct QueryPublisherSequence {
  static constexpr WireKey key = request(Key::query_publisher_sequence);
  std::uint32_t correlation = 0;
  std::string reference;
  std::string stream;
  static void fields(auto& self, auto& io) { io(self.correlation, self.reference, self.stream); }
};

struct QueryPublisherSequenceResponse {
  static constexpr WireKey key = response(Key::query_publisher_sequence);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::uint64_t sequence = 0;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.sequence); }
};

struct Subscribe {
  static constexpr WireKey key = request(Key::subscribe);
  std::uint32_t correlation = 0;
  std::uint8_t subscription = 0;
  std::string stream;
  OffsetSpec start;
  std::uint16_t credit = 0;
  Properties properties;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.subscription, self.stream, self.start, self.credit);
    io.optional(self.properties);
  }
};

struct Unsubscribe {
  static constexpr WireKey key = request(Key::unsubscribe);
  std::uint32_t correlation = 0;
  std::uint8_t subscription = 0;
  static void fields(auto& self, auto& io) { io(self.correlation, self.subscription); }
};

// The credit counts chunks.
struct Credit {
  static constexpr WireKey key = request(Key::credit);
  std::uint8_t subscription = 0;
  std::uint16_t credit = 0;
  static void fields(auto& self, auto& io) { io(self.subscription, self.credit); }
};

// Sent only for an error.
struct CreditResponse {
  static constexpr WireKey key = response(Key::credit);
  Code code = Code::ok;
  std::uint8_t subscription = 0;
  static void fields(auto& self, auto& io) { io(self.code, self.subscription); }
};

struct StoreOffset {
  static constexpr WireKey key = request(Key::store_offset);
  std::string reference;
  std::string stream;
  std::uint64_t offset = 0;
  static void fields(auto& self, auto& io) { io(self.reference, self.stream, self.offset); }
};

struct QueryOffset {
  static constexpr WireKey key = request(Key::query_offset);
  std::uint32_t correlation = 0;
  std::string reference;
  std::string stream;
  static void fields(auto& self, auto& io) { io(self.correlation, self.reference, self.stream); }
};

struct QueryOffsetResponse {
  static constexpr WireKey key = response(Key::query_offset);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::uint64_t offset = 0;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.offset); }
};

struct ResolveOffsetSpec {
  static constexpr WireKey key = request(Key::resolve_offset_spec);
  std::uint32_t correlation = 0;
  std::string stream;
  OffsetSpec start;
  Properties properties;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.stream, self.start);
    io.optional(self.properties);
  }
};

struct ResolveOffsetSpecResponse {
  static constexpr WireKey key = response(Key::resolve_offset_spec);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  OffsetSpec start{OffsetType::offset, 0};
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.start); }
};

struct ConsumerUpdate {
  static constexpr WireKey key = request(Key::consumer_update);
  std::uint32_t correlation = 0;
  std::uint8_t subscription = 0;
  bool is_active = false;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.subscription, self.is_active);
  }
};

struct ConsumerUpdateResponse {
  static constexpr WireKey key = response(Key::consumer_update);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  OffsetSpec start;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.code, self.start);
    io.ignore_rest();  // some clients send a value with every type
  }
};

struct Create {
  static constexpr WireKey key = request(Key::create);
  std::uint32_t correlation = 0;
  std::string stream;
  Properties arguments;
  static void fields(auto& self, auto& io) { io(self.correlation, self.stream, self.arguments); }
};

struct Delete {
  static constexpr WireKey key = request(Key::delete_stream);
  std::uint32_t correlation = 0;
  std::string stream;
  static void fields(auto& self, auto& io) { io(self.correlation, self.stream); }
};

struct Metadata {
  static constexpr WireKey key = request(Key::metadata);
  std::uint32_t correlation = 0;
  std::vector<std::string> streams;
  static void fields(auto& self, auto& io) { io(self.correlation, self.streams); }
};

struct Broker {
  std::uint16_t reference = 0;
  std::string host;
  std::uint32_t port = 0;
  static void fields(auto& self, auto& io) { io(self.reference, self.host, self.port); }
};

inline constexpr std::uint16_t no_broker = 0xffff;

// The numbers are references of brokers. The replicas do not include the leader.
struct StreamMetadata {
  std::string stream;
  Code code = Code::ok;
  std::uint16_t leader = no_broker;
  std::vector<std::uint16_t> replicas;
  static void fields(auto& self, auto& io) {
    io(self.stream, self.code, self.leader, self.replicas);
  }
};

struct MetadataResponse {
  static constexpr WireKey key = response(Key::metadata);
  std::uint32_t correlation = 0;
  std::vector<Broker> brokers;
  std::vector<StreamMetadata> streams;
  static void fields(auto& self, auto& io) { io(self.correlation, self.brokers, self.streams); }
};

struct MetadataUpdate {
  static constexpr WireKey key = request(Key::metadata_update);
  Code code = Code::ok;
  std::string stream;
  static void fields(auto& self, auto& io) { io(self.code, self.stream); }
};

struct StreamStats {
  static constexpr WireKey key = request(Key::stream_stats);
  std::uint32_t correlation = 0;
  std::string stream;
  static void fields(auto& self, auto& io) { io(self.correlation, self.stream); }
};

struct StreamStatsResponse {
  static constexpr WireKey key = response(Key::stream_stats);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::vector<std::pair<std::string, std::int64_t>> statistics;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.statistics); }
};

struct Route {
  static constexpr WireKey key = request(Key::route);
  std::uint32_t correlation = 0;
  std::string routing_key;
  std::string super_stream;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.routing_key, self.super_stream);
  }
};

struct RouteResponse {
  static constexpr WireKey key = response(Key::route);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::vector<std::string> streams;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.streams); }
};

struct Partitions {
  static constexpr WireKey key = request(Key::partitions);
  std::uint32_t correlation = 0;
  std::string super_stream;
  static void fields(auto& self, auto& io) { io(self.correlation, self.super_stream); }
};

struct PartitionsResponse {
  static constexpr WireKey key = response(Key::partitions);
  std::uint32_t correlation = 0;
  Code code = Code::ok;
  std::vector<std::string> streams;
  static void fields(auto& self, auto& io) { io(self.correlation, self.code, self.streams); }
};

struct CreateSuperStream {
  static constexpr WireKey key = request(Key::create_super_stream);
  std::uint32_t correlation = 0;
  std::string name;
  std::vector<std::string> partitions;
  std::vector<std::string> binding_keys;
  Properties arguments;
  static void fields(auto& self, auto& io) {
    io(self.correlation, self.name, self.partitions, self.binding_keys, self.arguments);
  }
};

struct DeleteSuperStream {
  static constexpr WireKey key = request(Key::delete_super_stream);
  std::uint32_t correlation = 0;
  std::string name;
  static void fields(auto& self, auto& io) { io(self.correlation, self.name); }
};

}  // namespace warren::stream_protocol
