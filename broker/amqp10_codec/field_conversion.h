// Converts between AMQP 1.0 values and 0-9-1 field values, with RabbitMQ's mapping of types. Pure:
// any thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp10_codec/writer.h"
#include "broker/amqp_codec/types.h"

namespace warren::amqp10 {

// Appends an encoded 0-9-1 field. Appends nothing if the name exceeds 255 bytes or 0-9-1 has no
// such type: characters, decimals and described values.
void append_field(std::string& fields, std::string_view name, Value value);
// Writes an encoded 0-9-1 value, given as in amqp::TableWalk::RawField. A string that is not UTF-8
// becomes a binary, and a decimal a double. REQUIRES: a TableWalk has validated it.
void write_field(Writer& writer, char type, std::string_view encoded);

// The entries of a map that have a string or symbol key and can be converted.
amqp::FieldTable to_field_table(Value map);
// Writes a map with string keys.
void write_field_table(Writer& writer, const amqp::FieldTable& table);

// A string if `bytes` are UTF-8, because clients fail on strings that are not.
Value string_or_binary(std::string_view bytes);

// These saturate at the limits of their results.
std::uint64_t to_unix_seconds(std::int64_t unix_ms);
std::int64_t to_unix_ms(std::uint64_t unix_seconds);
std::optional<std::uint32_t> to_ttl(std::string_view expiration);

inline constexpr std::uint8_t uuid_urn_bytes = 45;
// "urn:uuid:" and the usual hexadecimal form. REQUIRES: 16 bytes.
void append_uuid_urn(std::string& out, std::string_view uuid);
bool parse_uuid_urn(std::string_view urn, std::array<char, 16>& uuid);

}  // namespace warren::amqp10
