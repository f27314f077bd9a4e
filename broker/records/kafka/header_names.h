// The headers through which a record and an AMQP message carry each other's fields. The manual's
// page on Kafka has the mapping. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "broker/amqp10_codec/annotations.h"
#include "broker/amqp10_codec/basic_view.h"

namespace warren::records::kafka {

// --- Headers of a message.

inline constexpr std::string_view key_header = "x-message-key";
inline constexpr std::string_view null_value_header = "x-null-value";
inline constexpr std::string_view timestamp_header = "x-timestamp-ms";
// An array of names and values in turn, for the headers that a field table cannot simply hold.
inline constexpr std::string_view other_headers_header = "x-record-headers";
// "key", "headers" or "key headers": they do not fit into an AMQP frame.
inline constexpr std::string_view omitted_header = "x-record-omitted";

// As a header of a message, each of these would mean something else, or make its publish fail.
inline bool is_reserved_name(std::string_view name) {
  constexpr auto names = std::to_array<std::string_view>(
      {key_header, null_value_header, timestamp_header, other_headers_header, omitted_header,
       "x-commit-id", "x-rollback-id", "x-exchange", "x-routing-key"});
  if (!name.starts_with("x-")) return name == "CC" || name == "BCC";
  return std::ranges::find(names, name) != names.end() || name.starts_with("x-basic-") ||
         amqp10::managed_annotation_bit(name) != 0;
}

// --- Headers of a record.

inline constexpr std::string_view property_prefix = "amqp.";
inline constexpr std::string_view exchange_header = "amqp.exchange";
inline constexpr std::string_view routing_key_header = "amqp.routing-key";
inline constexpr std::string_view priority_header = "amqp.priority";
inline constexpr std::string_view seconds_header = "amqp.timestamp";
inline constexpr std::string_view expiration_header = "amqp.expiration";
inline constexpr std::string_view user_id_header = "amqp.user-id";

struct TextProperty {
  std::string_view header;
  std::optional<std::string_view> amqp10::BasicView::* field;
};

inline constexpr std::array<TextProperty, 9> text_properties{{
    {"amqp.content-type", &amqp10::BasicView::content_type},
    {"amqp.content-encoding", &amqp10::BasicView::content_encoding},
    {"amqp.correlation-id", &amqp10::BasicView::correlation_id},
    {"amqp.reply-to", &amqp10::BasicView::reply_to},
    {expiration_header, &amqp10::BasicView::expiration},
    {"amqp.message-id", &amqp10::BasicView::message_id},
    {"amqp.type", &amqp10::BasicView::type},
    {user_id_header, &amqp10::BasicView::user_id},
    {"amqp.app-id", &amqp10::BasicView::app_id},
}};

}  // namespace warren::records::kafka
