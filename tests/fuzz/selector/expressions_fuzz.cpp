// Filters in SQL: whatever the text, it is refused or evaluated; and no message matches both an
// expression and its contrary.
#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/amqp_codec/properties.h"
#include "broker/base/check.h"
#include "broker/selector/expression.h"

using namespace warren;

namespace {

std::string message() {
  amqp::BasicProperties properties;
  properties.message_id = "id";
  properties.priority = 5;
  properties.headers = amqp::FieldTable{
      {"a", std::int32_t{1}}, {"b", "text"}, {"c", true}, {"d", 0.5}, {"e", amqp::FieldTable()}};
  return amqp::encode_properties(properties);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const std::string properties = message();
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto expression = selector::Expression::parse(text);
  if (!expression) {
    CHECK(!expression.error().text.empty());
    return 0;
  }
  const bool matches = expression->matches(properties);
  const auto contrary = selector::Expression::parse("NOT (" + text + ")");
  if (contrary) CHECK(!matches || !contrary->matches(properties));
  return 0;
}
