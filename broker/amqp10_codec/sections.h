// The sections of an AMQP 1.0 message, and the native slice in which they are stored. Pure views:
// any thread. Source: AMQP 1.0 §3.2.
//
// A message is stored as 0-9-1 properties, a body and this slice, whose parts are the publisher's
// own bytes:
//
//   native_format_tag (1)
//   message-annotations, properties, application-properties   each if present
//   the descriptor, format code and size of each data section  their contents are the body
//   footer                                                     if present after data sections
//
// If there is no data section, the body holds the encoded body sections and the footer. The header
// is rebuilt from the 0-9-1 properties, and delivery annotations are not stored.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/amqp10_codec/performatives.h"
#include "broker/base/native_format.h"

namespace warren::amqp10 {

inline constexpr char native_format_tag = static_cast<char>(NativeFormat::amqp10);
// Limits all of a message but its body, as a header frame does in 0-9-1.
inline constexpr std::size_t metadata_bytes_limit = 127 * 1024;

// Absent sections are null or have their defaults.
struct Sections {
  Header header;
  Value message_annotations;  // a map
  Properties properties;
  Value application_properties;                // a map
  Descriptor body_kind = Descriptor::unknown;  // data, amqp_sequence or amqp_value
  Value body;                                  // the value in the first body section
};

// Decodes and validates a whole message, for those that are read and not stored. The body may be
// missing. Error: decode-error, also for sections out of order.
Expected<Sections> decode_sections(std::string_view payload);

struct NativeSlice {
  Value message_annotations;     // a map or null
  Value properties;              // for decode<Properties>(), or null
  Value application_properties;  // a map or null
  std::string_view bare;         // the encoded properties and application-properties
  std::string_view framing;      // everything after them
};
inline bool is_amqp10_native(std::string_view native) {
  return format_of(native) == NativeFormat::amqp10;
}
// Allocates nothing. All parts are empty unless is_amqp10_native(native).
NativeSlice split_native(std::string_view native);
// Removes the property user-id from a slice. A slice of another format is unchanged.
void erase_user_id(std::string& native);

// Whether `bytes` are body sections and at most a footer. Their contents are not inspected.
bool is_encoded_body(std::string_view bytes);
// The same for a body of which only the start is known. False if a section begins after that.
bool is_encoded_body(std::string_view start, std::uint64_t body_bytes);

constexpr bool is_body_section(Descriptor kind) {
  return kind >= Descriptor::data && kind <= Descriptor::amqp_value;
}
// Checks a section's type and its order. `previous` is `unknown` for the first section.
Expected<void> check_section(Descriptor previous, Descriptor kind, const Extent& extent);

}  // namespace warren::amqp10
