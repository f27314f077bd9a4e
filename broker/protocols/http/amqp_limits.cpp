#include "broker/protocols/http/amqp_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>

#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/table.h"
#include "broker/amqp_codec/wire.h"

namespace warren::http {

namespace {

// Bytes in a method frame's payload besides names and arguments, and in a header frame's besides
// properties.
constexpr std::size_t method_overhead = 7, header_overhead = 12;

Result<void> check_size(const service::Settings& settings, amqp::FrameType type, std::size_t size) {
  if (size <= settings.head_bytes) return {};
  return fail(ReplyCode::frame_error,
              fmt::format("{}: {{frame_too_large,{},{}}}",
                          amqp::frame_text(static_cast<std::uint8_t>(type), {}), size,
                          settings.head_bytes));
}

}  // namespace

Result<void> check_names(std::initializer_list<std::string_view> names) {
  for (std::string_view name : names)
    if (name.size() > amqp::short_string_limit)
      return fail(ReplyCode::syntax_error, "names and keys must be at most 255 bytes long");
  if (std::ranges::all_of(names, amqp::is_utf8)) return {};
  return fail(ReplyCode::frame_error, std::string(amqp::malformed_utf8_text));
}

Result<void> check_definition(const service::Settings& settings, std::string_view call,
                              std::initializer_list<std::string_view> names,
                              const amqp::FieldTable& arguments, ArgumentSize allowed) {
  if (auto good = check_names(names); !good) return good;
  const std::string table = amqp::encode_table(arguments);
  std::size_t size = method_overhead + table.size();
  for (std::string_view name : names)
    size += 1 + name.size();
  if (allowed == ArgumentSize::one_frame)
    if (auto fits = check_size(settings, amqp::FrameType::method, size); !fits) return fits;
  amqp::WireReader reader(table);
  amqp::read_table(reader);
  if (!reader.ok()) return std::unexpected(amqp::decode_error(call, reader.fault()));
  return {};
}

Result<void> check_message(const service::Settings& settings, service::Message& message) {
  Result<void> good = check_names({message.exchange, message.routing_key});
  if (good)
    good = check_size(settings, amqp::FrameType::header,
                      header_overhead + message.raw_properties.size());
  if (!good) return good;
  const Result<amqp::PropertyScan> scan = amqp::scan_properties(message.raw_properties);
  if (!scan) return std::unexpected(scan.error());
  message.properties = *scan;
  if (message.body.size() <= settings.max_message_size) return {};
  return std::unexpected(amqp::message_too_large(message.body.size(), settings.max_message_size));
}

}  // namespace warren::http
