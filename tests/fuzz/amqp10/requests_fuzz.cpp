// Management requests and filter sets: whatever is accepted can be passed to the service, and the
// filters that a link reports as in force are equivalent to those requested.
#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/amqp_codec/table.h"
#include "broker/base/check.h"
#include "broker/base/utf8.h"
#include "broker/protocols/amqp10/filters/source_filters.h"
#include "broker/protocols/amqp10/management/request.h"

using namespace warren;

namespace {

void check_request(std::string_view bytes) {
  const auto message = amqp10::decode_sections(bytes);
  if (!message) return;
  const auto request = amqp10::management::parse_request(*message);
  if (!request) return;
  const service::Binding& binding = request->binding;
  for (const std::string* name : {&request->queue.name, &request->exchange.name, &binding.source,
                                  &binding.destination, &binding.routing_key})
    CHECK(name->size() <= amqp::short_string_limit && is_utf8(*name));
  for (const amqp::FieldTable* table :
       {&request->queue.arguments, &request->exchange.arguments, &binding.arguments})
    CHECK(amqp::decode_table(amqp::encode_table(*table)).has_value());
}

void check_filters(std::string_view bytes) {
  if (std::string_view unread = bytes; !amqp10::read_value(unread)) return;
  const auto filters = amqp10::parse_source_filters(bytes, true);
  if (!filters) return;
  const auto again = amqp10::parse_source_filters(filters->in_force, true);
  CHECK(again && again->filter == filters->filter && again->arguments == filters->arguments);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  check_request(bytes);
  check_filters(bytes);
  return 0;
}
