#include "broker/selector/property_filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace warren::selector {

namespace {

std::unexpected<Error> invalid_property_filter(std::string why) {
  return fail(ReplyCode::precondition_failed, std::move(why));
}

// Compares the value on the stack with `reference`.
Result<void> compile_comparison(std::string_view name, amqp10::Value reference, Program& program) {
  Value constant = from_amqp10(reference);
  if (std::holds_alternative<Opaque>(constant))
    return invalid_property_filter(fmt::format("the type of '{}' cannot be compared", name));
  Operation comparison = Operation::equal;
  if (const std::string_view text = reference.content();
      reference.type() == amqp10::Type::string && text.starts_with('&')) {
    if (text.starts_with("&p:"))
      comparison = Operation::starts_with;
    else if (text.starts_with("&s:"))
      comparison = Operation::ends_with;
    else if (!text.starts_with("&&"))
      return invalid_property_filter(
          fmt::format("the value of '{}' begins with '&', but not '&p:', '&s:' or '&&'", name));
    constant = text.substr(comparison == Operation::equal ? 1 : 3);
  }
  program.emit_constant(constant);
  program.emit(comparison);
  return {};
}

Result<void> compile_property(std::string_view name, amqp10::Value reference, Program& program) {
  std::string identifier(name);
  std::ranges::replace(identifier, '-', '_');
  const auto field = program.amqp10_fields.add(Amqp10Fields::Section::properties, identifier);
  if (!field) return invalid_property_filter(fmt::format("unknown property '{}'", name));
  if (reference.is_null()) {
    program.emit_constant(true);
    return {};
  }
  program.emit(Operation::field, *field);
  return compile_comparison(name, reference, program);
}

// A null reference matches every value, but the message must have the key.
Result<void> compile_application_property(std::string_view name, amqp10::Value reference,
                                          Program& program) {
  program.emit(Operation::field, program.amqp10_fields.add_application_property(name));
  if (!reference.is_null()) return compile_comparison(name, reference, program);
  program.emit(Operation::is_null);
  program.emit(Operation::negate);
  return {};
}

}  // namespace

Result<void> compile_property_filter(const Clause& clause, Program& program) {
  std::string_view unread = clause.source;
  const auto map = amqp10::read_value(unread);
  if (!map || map->type() != amqp10::Type::map)
    return invalid_property_filter("a property filter must be a map");
  amqp10::Items items = map->items();
  if (items.remaining() > 2 * property_filter_limit)
    return invalid_property_filter(
        fmt::format("more than {} fields in a property filter", property_filter_limit));
  const auto compile =
      clause.kind == Clause::Kind::properties ? compile_property : compile_application_property;
  program.emit_constant(true);
  for (amqp10::Value key, reference; items.next(key, reference);) {
    const auto name = key.as_text();
    if (!name) return invalid_property_filter("a field's name must be a string or a symbol");
    if (auto compiled = compile(*name, reference, program); !compiled) return compiled;
    program.emit(Operation::both);
  }
  if (program.amqp10_fields.size() > MessageFields::limit)
    return invalid_property_filter(
        fmt::format("more than {} headers and properties", MessageFields::limit));
  return {};
}

}  // namespace warren::selector
