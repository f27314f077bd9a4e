#include "broker/records/kafka/field_text.h"

#include <fmt/format.h>

#include <cmath>
#include <concepts>
#include <iterator>
#include <utility>
#include <variant>

#include "broker/base/utf8.h"

namespace warren::records::kafka {

namespace {

struct JsonPrinter {
  std::string& out;

  void operator()(amqp::Void) const { out += "null"; }
  void operator()(std::integral auto number) const {
    fmt::format_to(std::back_inserter(out), "{}", number);
  }
  void operator()(std::floating_point auto number) const {
    if (std::isfinite(number))
      fmt::format_to(std::back_inserter(out), "{}", number);
    else
      fmt::format_to(std::back_inserter(out), "\"{}\"", number);
  }
  void operator()(const amqp::Decimal& decimal) const {
    std::string digits = fmt::format("{:0{}}", decimal.value, decimal.scale + 1);
    if (decimal.scale > 0) digits.insert(digits.size() - decimal.scale, ".");
    out += digits;
  }
  void operator()(const amqp::Timestamp& time) const { (*this)(time.seconds); }
  void operator()(const amqp::ByteArray& bytes) const { (*this)(bytes.octets); }
  void operator()(const std::string& text) const {
    out += '"';
    for (const char c : text) {
      if (c == '"' || c == '\\') out += '\\';
      if (static_cast<unsigned char>(c) >= ' ')
        out += c;
      else
        fmt::format_to(std::back_inserter(out), "\\u{:04x}", static_cast<int>(c));
    }
    out += '"';
  }
  void operator()(const amqp::FieldArray& array) const {
    out += '[';
    for (const char* comma = ""; const amqp::FieldValue& value : array.values) {
      out += std::exchange(comma, ",");
      std::visit(*this, value.variant());
    }
    out += ']';
  }
  void operator()(const amqp::FieldTable& table) const {
    out += '{';
    for (const char* comma = ""; const amqp::Field& field : table.fields()) {
      out += std::exchange(comma, ",");
      (*this)(field.name);
      out += ':';
      std::visit(*this, field.value.variant());
    }
    out += '}';
  }
};

}  // namespace

NullableBytes bytes_of_value(const amqp::FieldValue& value, std::string& text) {
  if (value.get_if<amqp::Void>() != nullptr) return std::nullopt;
  if (const auto* string = value.get_if<std::string>()) return text = *string;
  if (const auto* bytes = value.get_if<amqp::ByteArray>()) return text = bytes->octets;
  text.clear();
  std::visit(JsonPrinter{text}, value.variant());
  // Only a number that is not finite is quoted here.
  if (text.front() == '"') return std::string_view(text).substr(1, text.size() - 2);
  if (!is_utf8(text)) text = with_surrogate_escapes(std::move(text));
  return text;
}

NullableBytes bytes_of_field(const amqp::TableWalk::RawField& field, std::string& text) {
  if (field.type == 'S' || field.type == 'x') return field.value.substr(4);
  if (const auto integer = amqp::integer_of(field)) return bytes_of_value(*integer, text);
  return bytes_of_value(value_of_field(field), text);
}

amqp::FieldValue value_of_field(const amqp::TableWalk::RawField& field) {
  const Result<amqp::FieldTable> table = amqp::decode_table_fields(field.whole);
  return table && !table->empty() ? table->fields().front().value : amqp::FieldValue();
}

}  // namespace warren::records::kafka
