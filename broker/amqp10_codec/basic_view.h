// The 0-9-1 properties of a stored message, which routing, queues and 0-9-1 consumers use: derives
// them from AMQP 1.0 sections, and reads them in place. Pure: any thread. Source: RabbitMQ 4.2's
// conversion between the two protocols.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp10_codec/sections.h"

namespace warren::amqp10 {

// The 0-9-1 `type` of a message whose body is encoded AMQP 1.0 sections.
inline constexpr std::string_view encoded_body_type = "amqp-1.0";

// Appends raw 0-9-1 properties. What they cannot express is left out.
void append_basic_view(std::string& out, const Sections& sections);

struct BasicView {
  std::optional<std::string_view> content_type;
  std::optional<std::string_view> content_encoding;
  std::string_view headers;  // for amqp::TableWalk
  bool persistent = false;
  std::optional<std::uint8_t> priority;
  std::optional<std::string_view> correlation_id;
  std::optional<std::string_view> reply_to;
  std::optional<std::string_view> expiration;
  std::optional<std::string_view> message_id;
  std::optional<std::uint64_t> timestamp;  // seconds since the Unix epoch
  std::optional<std::string_view> type;
  std::optional<std::string_view> user_id;
  std::optional<std::string_view> app_id;
};

// Unlike amqp::scan_properties, it returns every property and does not validate the headers.
// Truncated properties are read as none.
BasicView read_basic_view(std::string_view raw);

}  // namespace warren::amqp10
