#include "broker/protocols/amqp10/filters/source_filters.h"

#include <fmt/format.h>

#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "broker/amqp10_codec/field_conversion.h"
#include "broker/base/utf8.h"
#include "broker/selector/clause.h"
#include "broker/selector/expression.h"

namespace warren::amqp10 {

namespace {

std::unexpected<Error> invalid_source_filter(std::string_view why) {
  return fail(ReplyCode::precondition_failed, as_utf8(fmt::format("invalid filter: {}", why)));
}

// The subscriber validates the value. As in RabbitMQ, a time is rounded down to seconds.
std::optional<amqp::FieldValue> stream_offset_argument(Value value) {
  if (const auto text = value.as_text(); text && is_utf8(*text)) return amqp::FieldValue(*text);
  if (const auto time_ms = value.as_timestamp())
    return amqp::FieldValue(amqp::Timestamp{to_unix_seconds(*time_ms)});
  if (const auto offset = value.as_integer()) return amqp::FieldValue(*offset);
  return std::nullopt;
}

std::optional<amqp::FieldValue> stream_values_argument(Value value) {
  if (const auto text = value.as_text()) return amqp::FieldValue(*text);
  if (value.type() != Type::list && value.type() != Type::array) return std::nullopt;
  amqp::FieldArray texts;
  Items items = value.items();
  for (Value item; items.next(item);) {
    const auto text = item.as_text();
    if (!text) return std::nullopt;
    texts.values.emplace_back(*text);
  }
  return amqp::FieldValue(std::move(texts));
}

std::optional<amqp::FieldValue> stream_flag_argument(Value value) {
  if (const auto flag = value.as_bool()) return amqp::FieldValue(*flag);
  return std::nullopt;
}

struct StreamFilterType {
  std::string_view name, argument, expected;
  std::optional<amqp::FieldValue> (*convert)(Value);
};

constexpr std::array<StreamFilterType, 3> stream_filter_types{
    {{"rabbitmq:stream-offset-spec", "x-stream-offset", "a string, an offset or a timestamp",
      stream_offset_argument},
     {"rabbitmq:stream-filter", "x-stream-filter", "a string or a list of strings",
      stream_values_argument},
     {"rabbitmq:stream-match-unfiltered", "x-stream-match-unfiltered", "a boolean",
      stream_flag_argument}}};

// This function and the next return false if the filter is of another type.
Result<bool> add_stream_filter(Value descriptor, Value value, amqp::FieldTable& arguments) {
  for (const StreamFilterType& type : stream_filter_types) {
    if (descriptor.as_text() != type.name) continue;
    if (arguments.contains(type.argument))
      return invalid_source_filter(fmt::format("{} is given twice", type.name));
    auto argument = type.convert(value);
    if (!argument)
      return invalid_source_filter(fmt::format("{} must be {}", type.name, type.expected));
    arguments.add(std::string(type.argument), *std::move(argument));
    return true;
  }
  return false;
}

Result<bool> add_filter_clause(Descriptor type, Value value,
                               std::vector<selector::Clause>& clauses) {
  using Kind = selector::Clause::Kind;
  if (type == Descriptor::properties_filter) {
    clauses.push_back({Kind::properties, encode_value(value)});
  } else if (type == Descriptor::application_properties_filter) {
    clauses.push_back({Kind::application_properties, encode_value(value)});
  } else if (type == Descriptor::sql_filter || type == Descriptor::selector_filter) {
    const auto text = value.as_text();
    if (!text) return invalid_source_filter("an expression must be a string");
    const Kind kind = type == Descriptor::sql_filter ? Kind::sql : Kind::jms_selector;
    if (!text->empty()) clauses.push_back({kind, std::string(*text)});
  } else {
    return false;
  }
  return true;
}

}  // namespace

Result<SourceFilters> parse_source_filters(std::string_view filter_set, bool is_stream,
                                           bool is_subscription) {
  const Value requested = Value::of(filter_set);
  if (!requested.is_null() && requested.type() != Type::map)
    return invalid_source_filter("the filter set must be a map");
  SourceFilters filters;
  // Most link names are generated, so no later link would resume from a stored offset.
  if (is_stream) filters.arguments.add("x-stream-automatic-offset-tracking", false);

  std::vector<selector::Clause> clauses;
  Writer in_force(filters.in_force);
  const auto map = in_force.begin_map();
  bool has_any = false;
  Items items = requested.items();
  for (Value name, filter; items.next(name, filter);) {
    // Older clients omit the descriptor and use it as the filter's name, which RabbitMQ accepts.
    const bool is_described = filter.type() == Type::described;
    const Value descriptor = is_described ? filter.descriptor_value() : name;
    const Value value = is_described ? filter.described() : filter;
    const Descriptor type =
        is_described ? filter.descriptor() : descriptor_named(name.as_text().value_or(""));
    const bool is_no_local = is_subscription && type == Descriptor::no_local_filter;
    if (value.is_null() && !is_no_local) continue;
    filters.no_local |= is_no_local;
    Result<bool> added = is_no_local ? Result<bool>(true) : add_filter_clause(type, value, clauses);
    if (added && !*added && is_stream)
      added = add_stream_filter(descriptor, value, filters.arguments);
    if (!added) return std::unexpected(added.error());
    if (*added) in_force.value(name).value(filter);
    has_any |= *added;
  }
  in_force.end(map);
  if (!has_any) filters.in_force.clear();

  filters.filter = selector::encode_clauses(clauses);
  if (const auto loaded = selector::Expression::load(filters.filter); !loaded)
    return invalid_source_filter(loaded.error().text);
  return filters;
}

std::string encode_source_filters(std::string_view filter, bool no_local) {
  using Kind = selector::Clause::Kind;
  std::vector<selector::Clause> clauses;
  if (selector::has_clauses(filter)) clauses = selector::decode_clauses(filter).value_or(clauses);
  std::string encoded;
  if (clauses.empty() && !no_local) return encoded;
  Writer writer(encoded);
  const auto map = writer.begin_map();
  for (std::size_t i = 0; i < clauses.size(); ++i) {
    const auto& [kind, source] = clauses[i];
    writer.symbol(i == 0 && kind == Kind::jms_selector ? "jms-selector"
                                                       : fmt::format("filter-{}", i + 1));
    if (kind == Kind::sql || kind == Kind::jms_selector)
      writer.descriptor(kind == Kind::sql ? Descriptor::sql_filter : Descriptor::selector_filter)
          .string(source);
    else
      writer
          .descriptor(kind == Kind::properties ? Descriptor::properties_filter
                                               : Descriptor::application_properties_filter)
          .value(Value::of(source));
  }
  if (no_local) {
    writer.symbol("no-local");
    writer.end(writer.begin_composite(Descriptor::no_local_filter));
  }
  writer.end(map);
  return encoded;
}

}  // namespace warren::amqp10
