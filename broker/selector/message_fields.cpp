#include "broker/selector/message_fields.h"

#include <bit>
#include <bitset>
#include <cmath>

#include "broker/amqp_codec/table.h"
#include "broker/amqp_codec/wire.h"

namespace warren::selector {

namespace {

enum class Shape : std::uint8_t { text, octet, seconds, table };

struct Property {
  std::string_view name;
  Shape shape;
};

// In wire order.
constexpr std::array<Property, MessageFields::properties> known_properties{
    {{"content_type", Shape::text},
     {"content_encoding", Shape::text},
     {"headers", Shape::table},
     {"delivery_mode", Shape::octet},
     {"priority", Shape::octet},
     {"correlation_id", Shape::text},
     {"reply_to", Shape::text},
     {"expiration", Shape::text},
     {"message_id", Shape::text},
     {"timestamp", Shape::seconds},
     {"type", Shape::text},
     {"user_id", Shape::text},
     {"app_id", Shape::text},
     {"cluster_id", Shape::text}}};

Value decimal(amqp::WireReader& reader) {
  const std::uint8_t scale = reader.u8();
  return Number(reader.u32() / std::pow(10.0, scale));
}

Value value_of(const amqp::TableWalk::RawField& field, unsigned per_second) {
  amqp::WireReader reader(field.value);
  switch (field.type) {
    case 'V':
      return Null{};
    case 't':
      return reader.u8() != 0;
    case 'b':
      return Number(static_cast<std::int8_t>(reader.u8()));
    case 'B':
      return Number(reader.u8());
    case 's':
      return Number(static_cast<std::int16_t>(reader.u16()));
    case 'u':
      return Number(reader.u16());
    case 'I':
      return Number(static_cast<std::int32_t>(reader.u32()));
    case 'i':
      return Number(reader.u32());
    case 'l':
    case 'L':
      return Number(static_cast<std::int64_t>(reader.u64()));
    case 'T':
      return Number(reader.u64()) * per_second;
    case 'f':
      return Number(std::bit_cast<float>(reader.u32()));
    case 'd':
      return Number(std::bit_cast<double>(reader.u64()));
    case 'D':
      return decimal(reader);
    case 'S':
    case 'x':
      return reader.long_string();
    default:
      return Opaque{};
  }
}

}  // namespace

std::optional<std::size_t> MessageFields::property_of(std::string_view name) {
  for (std::size_t i = 0; i < known_properties.size(); ++i)
    if (known_properties[i].name == name && known_properties[i].shape != Shape::table) return i;
  return std::nullopt;
}

std::size_t MessageFields::add_header(std::string_view name) {
  const auto [at, is_new] = headers_.try_emplace(std::string(name), size_);
  if (is_new) ++size_;
  return at->second;
}

std::size_t MessageFields::add_property(std::size_t property) {
  std::optional<std::size_t>& place = properties_[property];
  if (!place) place = size_++;
  return *place;
}

MessageFields::Values MessageFields::read(std::string_view octets) const {
  Values values(size_);
  amqp::WireReader reader(octets);
  const std::uint16_t given = reader.u16();
  for (std::uint16_t word = given; (word & 1) != 0;)
    word = reader.u16();  // class 60 has no flags beyond the first word
  for (std::size_t i = 0; i < known_properties.size(); ++i) {
    if ((given & (0x8000 >> i)) == 0) continue;
    Value value;
    switch (known_properties[i].shape) {
      case Shape::text:
        value = reader.short_string();
        break;
      case Shape::octet:
        value = Number(reader.u8());
        break;
      case Shape::seconds:
        value = Number(reader.u64()) * per_second_;
        break;
      case Shape::table:
        read_headers(reader.long_string(), values);
        break;
    }
    if (properties_[i] && reader.ok()) values[*properties_[i]] = value;
  }
  return values;
}

// Of several with one name the first counts.
void MessageFields::read_headers(std::string_view fields, Values& values) const {
  std::bitset<limit> found;
  amqp::TableWalk walk(fields);
  amqp::TableWalk::RawField field;
  while (found.count() < headers_.size() && walk.next(field)) {
    const auto at = headers_.find(field.name);
    if (at == headers_.end() || found.test(at->second)) continue;
    found.set(at->second);
    values[at->second] = value_of(field, per_second_);
  }
}

}  // namespace warren::selector
