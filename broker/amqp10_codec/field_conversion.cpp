#include "broker/amqp10_codec/field_conversion.h"

#include <algorithm>
#include <bit>
#include <charconv>

#include "broker/amqp_codec/table.h"
#include "broker/base/utf8.h"

namespace warren::amqp10 {

namespace {

constexpr std::string_view uuid_urn_prefix = "urn:uuid:";

bool follows_hyphen(std::size_t uuid_byte) {
  return uuid_byte == 4 || uuid_byte == 6 || uuid_byte == 8 || uuid_byte == 10;
}

amqp::WireWriter<std::string> typed_field(std::string& out, char letter) {
  out.push_back(letter);
  return amqp::WireWriter<std::string>(out);
}

// Both protocols encode these types alike. Returns 0 for the others.
char letter_of_same_encoding(Type type) {
  switch (type) {
    case Type::null:
      return 'V';
    case Type::u8:
      return 'B';
    case Type::i8:
      return 'b';
    case Type::u16:
      return 'u';
    case Type::i16:
      return 's';
    case Type::f32:
      return 'f';
    case Type::f64:
      return 'd';
    default:
      return 0;
  }
}

bool append_scalar(std::string& out, Value value) {
  switch (value.type()) {
    case Type::boolean:
      typed_field(out, 't').u8(*value.as_bool() ? 1 : 0);
      return true;
    case Type::u32:
    case Type::i32:
      typed_field(out, value.type() == Type::u32 ? 'i' : 'I')
          .u32(static_cast<std::uint32_t>(*value.as_integer()));
      return true;
    case Type::u64:
      typed_field(out, 'l').u64(*value.as_unsigned());
      return true;
    case Type::i64:
      typed_field(out, 'l').u64(static_cast<std::uint64_t>(*value.as_integer()));
      return true;
    case Type::timestamp:
      typed_field(out, 'T').u64(to_unix_seconds(*value.as_timestamp()));
      return true;
    case Type::uuid:
      typed_field(out, 'S').u32(uuid_urn_bytes);
      append_uuid_urn(out, value.content());
      return true;
    case Type::binary:
      typed_field(out, 'x').long_string(value.content());
      return true;
    case Type::string:
    case Type::symbol:
      typed_field(out, 'S').long_string(value.content());
      return true;
    default:
      break;
  }
  const char letter = letter_of_same_encoding(value.type());
  if (letter != 0) typed_field(out, letter).raw(value.content());
  return letter != 0;
}

void append_named(std::string& out, std::string_view name, Value value, int depth);

void append_entries(std::string& out, Value map, int depth) {
  Items entries = map.items();
  for (Value key, value; entries.next(key, value);)
    if (const auto name = key.as_text()) append_named(out, *name, value, depth);
}

// `depth` is that of the table or array that holds the value.
bool append_converted(std::string& out, Value value, int depth) {
  const Type type = value.type();
  if (type != Type::map && type != Type::list && type != Type::array)
    return append_scalar(out, value);
  if (depth >= amqp::table_depth_limit) return false;
  typed_field(out, type == Type::map ? 'F' : 'A').u32(0);
  const std::size_t start = out.size();
  if (type == Type::map) {
    append_entries(out, value, depth + 1);
  } else {
    Items items = value.items();
    for (Value item; items.next(item);)
      if (!append_converted(out, item, depth + 1)) out.push_back('V');
  }
  amqp::store_big_endian<4>(&out[start - 4], out.size() - start);
  return true;
}

void append_named(std::string& out, std::string_view name, Value value, int depth) {
  if (name.size() > amqp::short_string_limit) return;
  const std::size_t start = out.size();
  amqp::WireWriter<std::string>(out).short_string(name);
  if (!append_converted(out, value, depth)) out.erase(start);
}

double read_decimal(amqp::WireReader& reader) {
  double divisor = 1;
  for (int scale = reader.u8(); scale > 0; --scale)
    divisor *= 10;
  return static_cast<std::int32_t>(reader.u32()) / divisor;
}

Writer& write_converted(Writer& writer, char letter, amqp::WireReader& reader);

Writer& write_nested(Writer& writer, bool is_table, std::string_view encoded) {
  const auto compound = is_table ? writer.begin_map() : writer.begin_list();
  for (amqp::WireReader reader(encoded); !reader.at_end();) {
    if (is_table) {
      const std::string_view name = reader.short_string();
      is_utf8(name) ? writer.symbol(name) : writer.binary(name);
    }
    const auto letter = static_cast<char>(reader.u8());
    write_converted(writer, letter, reader);
  }
  return writer.end(compound);
}

Writer& write_converted(Writer& writer, char letter, amqp::WireReader& reader) {
  switch (letter) {
    case 't':
      return writer.boolean(reader.u8() != 0);
    case 'b':
      return writer.i8(static_cast<std::int8_t>(reader.u8()));
    case 'B':
      return writer.u8(reader.u8());
    case 's':
      return writer.i16(static_cast<std::int16_t>(reader.u16()));
    case 'u':
      return writer.u16(reader.u16());
    case 'I':
      return writer.i32(static_cast<std::int32_t>(reader.u32()));
    case 'i':
      return writer.u32(reader.u32());
    case 'l':
    case 'L':
      return writer.i64(static_cast<std::int64_t>(reader.u64()));
    case 'f':
      return writer.f32(std::bit_cast<float>(reader.u32()));
    case 'd':
      return writer.f64(std::bit_cast<double>(reader.u64()));
    case 'D':
      return writer.f64(read_decimal(reader));
    case 'T':
      return writer.timestamp(to_unix_ms(reader.u64()));
    case 'S':
      return writer.value(string_or_binary(reader.long_string()));
    case 'x':
      return writer.binary(reader.long_string());
    case 'A':
    case 'F':
      return write_nested(writer, letter == 'F', reader.long_string());
    default:
      return writer.null();
  }
}

}  // namespace

void append_field(std::string& fields, std::string_view name, Value value) {
  append_named(fields, name, value, 1);
}

void write_field(Writer& writer, char type, std::string_view encoded) {
  amqp::WireReader reader(encoded);
  write_converted(writer, type, reader);
}

amqp::FieldTable to_field_table(Value map) {
  std::string fields;
  if (map.type() == Type::map) append_entries(fields, map, 1);
  return amqp::decode_table_fields(fields).value_or(amqp::FieldTable());
}

void write_field_table(Writer& writer, const amqp::FieldTable& table) {
  const auto map = writer.begin_map();
  for (const amqp::Field& field : table.fields()) {
    std::string encoded;
    amqp::write_value(encoded, field.value);
    writer.value(string_or_binary(field.name));
    write_field(writer, encoded.front(), std::string_view(encoded).substr(1));
  }
  writer.end(map);
}

Value string_or_binary(std::string_view bytes) {
  if (is_utf8(bytes)) return Value::of_string(bytes);
  return Value(bytes.size() <= UINT8_MAX ? 0xa0 : 0xb0, bytes);
}

std::uint64_t to_unix_seconds(std::int64_t unix_ms) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(unix_ms, 0) / 1000);
}

std::int64_t to_unix_ms(std::uint64_t unix_seconds) {
  return static_cast<std::int64_t>(std::min<std::uint64_t>(unix_seconds, INT64_MAX / 1000) * 1000);
}

std::optional<std::uint32_t> to_ttl(std::string_view expiration) {
  std::uint64_t ms = 0;
  if (std::from_chars(expiration.data(), expiration.data() + expiration.size(), ms).ec !=
      std::errc())
    return std::nullopt;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(ms, UINT32_MAX));
}

void append_uuid_urn(std::string& out, std::string_view uuid) {
  constexpr std::string_view digits = "0123456789abcdef";
  out += uuid_urn_prefix;
  for (std::size_t i = 0; i < uuid.size(); ++i) {
    if (follows_hyphen(i)) out.push_back('-');
    out.push_back(digits[static_cast<std::uint8_t>(uuid[i]) >> 4]);
    out.push_back(digits[static_cast<std::uint8_t>(uuid[i]) & 15]);
  }
}

bool parse_uuid_urn(std::string_view urn, std::array<char, 16>& uuid) {
  if (urn.size() != uuid_urn_bytes || !urn.starts_with(uuid_urn_prefix)) return false;
  const char* digits = urn.data() + uuid_urn_prefix.size();
  for (std::size_t i = 0; i < uuid.size(); ++i, digits += 2) {
    if (follows_hyphen(i) && *digits++ != '-') return false;
    std::uint8_t byte = 0;
    if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return false;
    uuid[i] = static_cast<char>(byte);
  }
  return true;
}

}  // namespace warren::amqp10
