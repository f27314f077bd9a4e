// The flags and codes that encoding and decoding share. Pure. Source: MQTT 5.0 §2.1.3, §3.1.2,
// §3.8.3.1; MQTT 3.1.1 §3.2.2.3.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "broker/protocols/mqtt/codec/packets.h"

namespace warren::mqtt::layout {

inline constexpr std::uint8_t qos_mask = 0x03;

// The fixed header.
inline constexpr std::uint8_t retain = 0x01, duplicate = 0x08;
inline constexpr int qos_shift = 1, type_shift = 4;

// CONNECT.
inline constexpr std::uint8_t clean_start = 0x02, will = 0x04, will_retain = 0x20, password = 0x40,
                              user_name = 0x80;
inline constexpr int will_qos_shift = 3;
inline constexpr std::uint8_t bridge = 0x80;  // in the protocol level; an extension of Mosquitto

// Subscription options.
inline constexpr std::uint8_t no_local = 0x04, retain_as_published = 0x08, options_defined = 0x3f;
inline constexpr int retain_handling_shift = 4;

// The flags in the fixed header of any packet but PUBLISH.
constexpr std::uint8_t fixed_flags(PacketType type) {
  using enum PacketType;
  return type == pubrel || type == subscribe || type == unsubscribe ? 1 << qos_shift : 0;
}

constexpr std::string_view protocol_name(Version version) {
  return version == Version::v3_1 ? "MQIsdp" : "MQTT";
}

// Indexed by the return code of a CONNACK before version 5.
inline constexpr std::array return_codes{ReasonCode::success,
                                         ReasonCode::unsupported_protocol_version,
                                         ReasonCode::client_identifier_not_valid,
                                         ReasonCode::server_unavailable,
                                         ReasonCode::bad_user_name_or_password,
                                         ReasonCode::not_authorized};

}  // namespace warren::mqtt::layout
