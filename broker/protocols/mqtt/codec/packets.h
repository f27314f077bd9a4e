// The control packets of MQTT 3.1, 3.1.1 and 5. Fields that only version 5 has keep their defaults
// when an older version is decoded, and are ignored when one is encoded. Decoded views point into
// the packet. Pure: any thread. Source: MQTT 5.0 §3, MQTT 3.1.1 §3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "broker/protocols/mqtt/codec/reason_code.h"

namespace warren::mqtt {

enum class Version : std::uint8_t { v3_1 = 3, v3_1_1 = 4, v5 = 5 };

enum class PacketType : std::uint8_t {
  connect = 1,
  connack,
  publish,
  puback,
  pubrec,
  pubrel,
  pubcomp,
  subscribe,
  suback,
  unsubscribe,
  unsuback,
  pingreq,
  pingresp,
  disconnect,
  auth,
};

using Qos = std::uint8_t;  // 0, 1 or 2
using PacketId = std::uint16_t;

inline constexpr std::uint32_t largest_variable_integer = 268'435'455;
// The protocol's own limit, including the fixed header.
inline constexpr std::uint32_t largest_packet_bytes = largest_variable_integer + 5;
// Limits a packet's properties, and all of a stored message but its payload, as a header frame does
// in AMQP 0-9-1.
inline constexpr std::size_t metadata_bytes_limit = 127 * 1024;
// Bounds the memory and the work that one SUBSCRIBE or UNSUBSCRIBE can cause.
inline constexpr std::size_t filters_per_packet_limit = 10'000;

struct Publish {
  std::string_view topic;  // empty only with an alias
  Qos qos = 0;
  bool retain = false;
  bool duplicate = false;
  PacketId packet_id = 0;         // 0 at QoS 0
  std::uint16_t topic_alias = 0;  // 0: none
  std::optional<std::uint32_t> message_expiry_s;
  // An encoded list; see properties.h. Only those that is_forwarded() are encoded or stored.
  std::string_view properties;
  std::span<const std::uint32_t> subscription_ids;  // for encoding only
  std::string_view payload;
};

struct Will {
  Publish message;
  std::uint32_t delay_s = 0;
};

struct Connect {
  Version version = Version::v5;
  bool clean_start = false;
  std::uint16_t keep_alive_s = 0;
  std::string_view client_id;
  std::optional<Will> will;
  std::optional<std::string_view> user_name;
  std::optional<std::string_view> password;
  std::uint32_t session_expiry_s = 0;
  std::uint16_t receive_maximum = UINT16_MAX;
  std::uint32_t maximum_packet_size = largest_packet_bytes;  // a larger value is reduced to this
  std::uint16_t topic_alias_maximum = 0;
  bool request_response_information = false;
  bool request_problem_information = true;
  std::optional<std::string_view> authentication_method;
  std::string_view properties;  // the whole list, for its User Properties; not encoded
  bool is_bridge = false;
};

// Properties that have their default values are not sent.
struct Connack {
  ReasonCode reason = ReasonCode::success;  // converted to and from a return code before version 5
  bool session_present = false;
  std::optional<std::uint32_t> session_expiry_s;
  std::uint16_t receive_maximum = UINT16_MAX;
  std::uint32_t maximum_packet_size = largest_packet_bytes;
  std::uint16_t topic_alias_maximum = 0;
  std::optional<std::uint16_t> server_keep_alive_s;
  std::string_view assigned_client_id;
  std::string_view reason_string;
};

struct Ack {
  PacketType type = PacketType::puback;  // or pubrec, pubrel, pubcomp
  PacketId packet_id = 0;
  ReasonCode reason = ReasonCode::success;
};

enum class RetainHandling : std::uint8_t { send = 0, send_if_new = 1, do_not_send = 2 };

struct SubscriptionOptions {
  Qos qos = 0;
  bool no_local = false;
  bool retain_as_published = false;
  RetainHandling retain_handling = RetainHandling::send;
  bool operator==(const SubscriptionOptions&) const = default;
};

// The decoder checks that filters are valid strings, but not their syntax.
struct Subscribe {
  struct Entry {
    std::string_view filter;
    SubscriptionOptions options;
  };
  PacketId packet_id = 0;
  std::uint32_t subscription_id = 0;  // 0: none
  std::vector<Entry> entries;
};

struct Unsubscribe {
  PacketId packet_id = 0;
  std::vector<std::string_view> filters;
};

// Before version 5, every failure in a SUBACK is sent as 0x80, and an UNSUBACK has no reasons.
struct SubscriptionAck {
  PacketType type = PacketType::suback;  // or unsuback
  PacketId packet_id = 0;
  std::vector<ReasonCode> reasons;
};

struct Disconnect {
  ReasonCode reason = ReasonCode::success;
  std::optional<std::uint32_t> session_expiry_s;
  std::string_view reason_string;
};

}  // namespace warren::mqtt
