// AMQP 1.0 messages. The input is used as a payload, as 0-9-1 properties, and as stored bytes that
// were never validated.
#include <cstddef>
#include <cstdint>

#include "broker/amqp10_codec/annotations.h"
#include "broker/amqp10_codec/message_decoder.h"
#include "broker/amqp10_codec/message_encoder.h"
#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/base/check.h"

using namespace warren;
using namespace warren::amqp10;

namespace {

std::string_view bare_message_and_footer(std::string_view payload) {
  while (descriptor_at(payload) < Descriptor::properties) {
    const Extent extent = extent_of(payload);
    payload.remove_prefix(extent.prefix_bytes + extent.content_bytes);
  }
  return payload;
}

// The result does not depend on how the payload is split, and the bare message returns unchanged.
void check_payload(std::string_view payload) {
  MessageDecoder whole, split;
  const Expected<std::string_view> body = whole.decode(payload);
  std::string joined;
  bool ok = true;
  const std::size_t step = 1 + payload.size() % 7;
  split.begin();
  for (std::size_t at = 0; ok && at < payload.size(); at += step)
    ok = split.add(payload.substr(at, step), joined).has_value();
  CHECK((ok && split.finish().has_value()) == body.has_value());
  if (!body) return;
  CHECK(joined == *body && split.native() == whole.native());
  CHECK(split.raw_properties() == whole.raw_properties());
  CHECK(amqp::fits_header_frame(whole.raw_properties()));
  const std::string delivered = encode_message(
      {.properties = whole.raw_properties(), .native = whole.native(), .body = *body});
  CHECK(bare_message_and_footer(delivered) == bare_message_and_footer(payload));
}

void check_basic_properties(std::string_view raw) {
  const std::string delivered = encode_message({.properties = raw, .body = "body"});
  const Expected<Sections> sections = decode_sections(delivered);
  // The section's descriptor adds a level to the deepest tables of 0-9-1.
  if (!sections && sections.error().description.contains("nested")) return;
  CHECK(sections.has_value(), "{}", sections.error().description);
  CHECK(sections->body.content() == "body");
}

void check_stored_bytes(std::string_view bytes) {
  CHECK(!encode_message({.native = annotate_native(bytes, bytes), .body = "body"}).empty());
  CHECK(amqp::fits_header_frame(annotate_properties(std::string(2, '\0'), bytes)));
  if (const auto kept = encode_annotations(Value::of(bytes)))
    CHECK(kept->size() <= annotation_bytes_limit);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  check_payload(input);
  check_basic_properties(input);
  check_stored_bytes(input);
  if (const auto name = percent_decode(input)) CHECK(percent_decode(percent_encode(*name)) == name);
  return 0;
}
