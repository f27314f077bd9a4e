// The properties of class basic: decoded and encoded as a whole, or scanned in place. The broker
// stores and delivers them as the bytes that the publisher sent ("raw": the property flags and
// values, which follow the first 12 bytes of a content header's payload). Pure: any thread. Source:
// AMQP 0-9-1 §4.2.6.1, §1.9.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "broker/amqp_codec/types.h"
#include "broker/base/result.h"

namespace warren::amqp {

struct BasicProperties {
  std::optional<std::string> content_type;
  std::optional<std::string> content_encoding;
  std::optional<FieldTable> headers;
  std::optional<std::uint8_t> delivery_mode;  // 1 transient, 2 persistent
  std::optional<std::uint8_t> priority;
  std::optional<std::string> correlation_id;
  std::optional<std::string> reply_to;
  std::optional<std::string> expiration;  // milliseconds in decimal digits
  std::optional<std::string> message_id;
  std::optional<Timestamp> timestamp;
  std::optional<std::string> type;
  std::optional<std::string> user_id;
  std::optional<std::string> app_id;
  std::optional<std::string> cluster_id;  // reserved in 0-9-1

  bool operator==(const BasicProperties&) const = default;
};

// Errors: 501 bytes missing or left over, unknown flag; 502 bad table.
Result<BasicProperties> decode_properties(std::string_view raw);
// REQUIRES: strings within 255 bytes.
std::string encode_properties(const BasicProperties& properties);

// The properties that routing and queues need, from fully validated raw properties. The views point
// into the raw bytes.
struct PropertyScan {
  std::optional<std::uint8_t> delivery_mode;
  std::optional<std::uint8_t> priority;
  std::optional<std::string_view> correlation_id;
  std::optional<std::string_view> reply_to;
  std::optional<std::string_view> expiration;
  std::optional<std::string_view> user_id;
  std::optional<std::string_view> message_id;
  std::optional<std::uint64_t> timestamp;   // seconds since the Unix epoch
  std::optional<std::string_view> headers;  // the fields, without the table's length
  std::size_t headers_offset = 0;           // in raw, where the table's length is or would be
  bool has_cc = false;
  bool has_bcc = false;
  bool has_delay = false;            // x-delay or x-delay-level
  bool has_duplicate_key = false;    // x-deduplication-header or x-message-deduplication
  bool has_publisher = false;        // both x-publisher-id and x-publisher-sequence
  bool has_preparation = false;      // x-prepare-id, x-commit-id or x-rollback-id
  std::size_t extra_flag_bytes = 0;  // empty continuation words after the first flags

  bool persistent() const { return delivery_mode == 2; }
};

// Allocates nothing. Errors as decode_properties.
Result<PropertyScan> scan_properties(std::string_view raw);

// Whether `raw` can be delivered. A header frame cannot be split, so it must be below the clients'
// default limit of 128 KiB. Its tables must also be within the decoder's limits.
bool fits_header_frame(std::string_view raw);

// The header table, empty if there is none. REQUIRES: the scanned bytes are still valid.
FieldTable headers_of(const PropertyScan& scan);

struct HeaderEdit {
  std::string_view name;
  std::optional<FieldValue> value;  // nullopt: remove
};

// Returns raw properties with some headers replaced, added (at the end) or removed. All other bytes
// are unchanged. Errors as decode_properties.
Result<std::string> edit_headers(std::string_view raw, std::span<const HeaderEdit> edits);

// Returns raw properties with a different reply-to. REQUIRES: `scan` is the scan of `raw` and has a
// reply-to; `reply_to` is at most 255 bytes.
std::string with_reply_to(std::string_view raw, const PropertyScan& scan,
                          std::string_view reply_to);

}  // namespace warren::amqp
