// STOMP frames: a head survives writing and parsing, a body does not depend on how it is split, and
// any accepted SEND yields valid properties and one well-formed MESSAGE head.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/amqp_codec/properties.h"
#include "broker/base/check.h"
#include "broker/base/utf8.h"
#include "broker/protocols/stomp/codec/arguments.h"
#include "broker/protocols/stomp/codec/message_headers.h"
#include "broker/protocols/stomp/codec/negotiation.h"

using namespace warren;
using namespace warren::stomp;

namespace {

void check_round_trip(const Head& head) {
  std::string text;
  HeadWriter writer(text, "MESSAGE", Version::v1_2);
  for (const Header& header : head.headers)
    writer.add(header.name, header.value);
  writer.end();
  HeadParser parser;
  CHECK(parser.parse(text, text.size(), Version::v1_2).value() == text.size());
  CHECK(parser.head().headers == head.headers);
}

void check_delivery(std::string_view properties, Version version) {
  std::string text, scratch;
  HeadWriter writer(text, "MESSAGE", version);
  add_property_headers(writer, properties, scratch);
  writer.end();
  CHECK(text.find("\n\n") == text.size() - 2);
  CHECK(!text.contains('\0') && !text.contains("\ncontent-length:"));
}

void check_conversions(const Head& head, Version version) {
  if (std::string properties; write_properties(head, "", properties)) {
    CHECK(amqp::fits_header_frame(properties));
    check_delivery(properties, version);
  }
  Destination destination;
  if (read_destination(head, "amq.topic", destination))
    CHECK(destination.exchange.size() <= 255 && destination.key.size() <= 255);
  if (const auto options = queue_options(head, destination.kind))
    CHECK(options->arguments.size() <= head.headers.size());
  if (const auto arguments = consumer_arguments(head))
    CHECK(arguments->size() <= head.headers.size());
  if (const auto agreed = negotiate(head))
    CHECK(agreed->send_interval_ms == 0 || agreed->send_interval_ms >= 1000);
  if (const auto id = parse_delivery_id(head.find("id").value_or("")))
    CHECK(head.find("id")->starts_with(id->consumer_tag));
}

std::optional<std::string> read_body(const Head& head, std::string_view input, std::size_t step) {
  BodyReader reader(head.content_length, 1000);
  for (std::string body; body.size() < input.size();) {
    const auto piece = reader.read(input.substr(body.size(), step));
    if (!piece) break;
    body += piece->bytes;
    if (piece->is_last) return body;
  }
  return std::nullopt;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::string_view input = bytes.substr(padding_bytes(bytes));
  for (const Version version : {Version::v1_0, Version::v1_1, Version::v1_2}) {
    if (amqp::scan_properties(bytes)) check_delivery(bytes, version);
    HeadParser parser;
    const std::size_t head_bytes = parser.parse(input, head_bytes_limit, version).value_or(0);
    if (head_bytes == 0) continue;
    if (is_utf8(input.substr(0, head_bytes))) check_round_trip(parser.head());
    check_conversions(parser.head(), version);
    const std::string_view rest = input.substr(head_bytes);
    CHECK(read_body(parser.head(), rest, 1) == read_body(parser.head(), rest, size));
    CHECK(parser.parse(input.substr(0, head_bytes - 1), head_bytes_limit, version).value() == 0);
  }
  return 0;
}
