// Filters: every input is refused or evaluated, in each dialect and as a filter from another node.
// No message matches both an expression and its negation.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/amqp10_codec/sections.h"
#include "broker/amqp_codec/properties.h"
#include "broker/base/check.h"
#include "broker/selector/clause.h"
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

std::string native_slice() {
  std::string native(1, amqp10::native_format_tag);
  amqp10::Writer writer(native);
  const auto list = writer.begin_composite(amqp10::Descriptor::properties);
  writer.u64(7).binary("user").string("to").string("subject").end(list);
  const auto map = writer.descriptor(amqp10::Descriptor::application_properties).begin_map();
  writer.string("a").i32(1).string("b").string("text").string("c").boolean(true).end(map);
  return native;
}

using Kind = selector::Clause::Kind;

std::string filter_of(Kind kind, const std::string& source) {
  return selector::encode_clauses(std::array{selector::Clause{kind, source}});
}

void check_filter(const std::string& filter, const std::string& negation) {
  static const std::string properties = message(), native = native_slice();
  const auto expression = selector::Expression::load(filter);
  if (!expression) {
    CHECK(!expression.error().text.empty());
    return;
  }
  const auto negated = selector::Expression::load(negation);
  for (const std::string_view slice : {std::string_view(), std::string_view(native)}) {
    const selector::Candidate candidate{properties, slice};
    if (expression->matches(candidate) && negated) CHECK(!negated->matches(candidate));
  }
}

// A restored backup can hold any bytes as a message's native slice.
void check_slice(const std::string& bytes) {
  static const auto expression = selector::Expression::load(
      filter_of(Kind::jms_selector, "JMSMessageID = JMSCorrelationID AND a = JMSType AND FALSE"));
  const std::string native = amqp10::native_format_tag + bytes;
  const selector::Candidate candidate{"", native};
  CHECK(expression && !expression->matches(candidate));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const std::string negation = "NOT (" + text + ")";
  check_filter(text, negation);
  for (const Kind kind : {Kind::sql, Kind::jms_selector})
    check_filter(filter_of(kind, text), filter_of(kind, negation));
  for (const Kind kind : {Kind::properties, Kind::application_properties})
    check_filter(filter_of(kind, text), "FALSE");
  check_slice(text);
  return 0;
}
