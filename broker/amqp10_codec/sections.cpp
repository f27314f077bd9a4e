#include "broker/amqp10_codec/sections.h"

#include <string>
#include <utility>

namespace warren::amqp10 {

namespace {

bool may_follow(Descriptor previous, Descriptor kind) {
  if (kind == Descriptor::footer) return is_body_section(previous);
  if (is_body_section(previous)) return kind == previous && kind != Descriptor::amqp_value;
  return previous == Descriptor::unknown || kind > previous;
}

// Some clients send null for an empty map or binary.
bool has_section_type(Descriptor kind, const Extent& extent) {
  const Type type = extent.descriptors > 1 ? Type::described : Value(extent.code, {}).type();
  switch (kind) {
    case Descriptor::amqp_value:
      return true;
    case Descriptor::header:
    case Descriptor::properties:
    case Descriptor::amqp_sequence:
      return type == Type::list;
    case Descriptor::data:
      return type == Type::binary || type == Type::null;
    default:
      return type == Type::map || type == Type::null;
  }
}

template <typename Composite>
Expected<void> decode_into(Composite& member, Value section) {
  Expected<Composite> decoded = decode<Composite>(section);
  if (!decoded) return std::unexpected(std::move(decoded.error()));
  member = *decoded;
  return {};
}

Expected<void> add_section(Sections& sections, Descriptor kind, Value section) {
  if (kind == Descriptor::header) return decode_into(sections.header, section);
  if (kind == Descriptor::properties) return decode_into(sections.properties, section);
  if (kind == Descriptor::message_annotations) {
    sections.message_annotations = section.described();
  } else if (kind == Descriptor::application_properties) {
    sections.application_properties = section.described();
  } else if (is_body_section(kind) && sections.body_kind == Descriptor::unknown) {
    sections.body_kind = kind;
    sections.body = section.described();
  }
  return {};
}

// Removes the first section if it is complete and of this kind. Otherwise returns null.
Value take_section(std::string_view& unread, Descriptor kind) {
  if (descriptor_at(unread) != kind) return {};
  const Value section = Value::of(unread);
  if (!section.is_null()) unread.remove_prefix(1 + section.content().size());
  return section;
}

}  // namespace

Expected<void> check_section(Descriptor previous, Descriptor kind, const Extent& extent) {
  if (extent.status != Extent::Status::known || kind < Descriptor::header ||
      kind > Descriptor::footer)
    return failure(condition::decode_error, "the message has an unknown or malformed section");
  if (!may_follow(previous, kind))
    return failure(condition::decode_error, std::string(symbol_of(kind)) + " is out of order");
  if (!has_section_type(kind, extent))
    return failure(condition::decode_error, std::string(symbol_of(kind)) + " has a wrong type");
  return {};
}

Expected<Sections> decode_sections(std::string_view payload) {
  Sections sections;
  for (Descriptor previous = Descriptor::unknown; !payload.empty();) {
    const Descriptor kind = descriptor_at(payload);
    if (auto checked = check_section(previous, kind, extent_of(payload)); !checked)
      return std::unexpected(std::move(checked.error()));
    Expected<Value> section = read_value(payload);
    if (!section) return std::unexpected(std::move(section.error()));
    if (auto added = add_section(sections, kind, *section); !added)
      return std::unexpected(std::move(added.error()));
    previous = kind;
  }
  return sections;
}

NativeSlice split_native(std::string_view native) {
  NativeSlice slice;
  if (!is_amqp10_native(native)) return slice;
  native.remove_prefix(1);
  slice.message_annotations = take_section(native, Descriptor::message_annotations).described();
  slice.bare = native;
  slice.properties = take_section(native, Descriptor::properties);
  slice.application_properties =
      take_section(native, Descriptor::application_properties).described();
  slice.bare.remove_suffix(native.size());
  slice.framing = native;
  return slice;
}

void erase_user_id(std::string& native) {
  if (!is_amqp10_native(native)) return;
  std::string_view rest = std::string_view(native).substr(1);
  take_section(rest, Descriptor::message_annotations);
  const std::size_t begin = native.size() - rest.size();
  const Value section = take_section(rest, Descriptor::properties);
  if (section.is_null()) return;
  Expected<Properties> properties = decode<Properties>(section);
  if (properties && !properties->user_id) return;
  // A section that cannot be read could hide a user-id, so it is removed as a whole.
  std::string encoded;
  if (properties) {
    properties->user_id.reset();
    Writer writer(encoded);
    encode(writer, *properties);
  }
  native.replace(begin, native.size() - rest.size() - begin, encoded);
}

bool is_encoded_body(std::string_view bytes) {
  return is_encoded_body(bytes, bytes.size());
}

bool is_encoded_body(std::string_view start, std::uint64_t body_bytes) {
  Descriptor previous = Descriptor::application_properties;
  std::uint64_t offset = 0;
  do {
    if (offset >= start.size()) return false;
    const std::string_view section = start.substr(offset);
    const Descriptor kind = descriptor_at(section);
    const Extent extent = extent_of(section);
    if (!check_section(previous, kind, extent)) return false;
    offset += extent.prefix_bytes + extent.content_bytes;
    previous = kind;
  } while (offset < body_bytes);
  return offset == body_bytes;
}

}  // namespace warren::amqp10
