#include "broker/protocols/http/definitions/exact_arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <set>

#include "broker/amqp_codec/table.h"
#include "broker/auth/password.h"
#include "broker/base/utf8.h"
#include "broker/json/amqp_table.h"

namespace warren::http {

namespace {

namespace json = boost::json;

bool survives_json(const amqp::FieldTable& table, IntegerWidths widths);

bool survives_json(const amqp::FieldValue& value, IntegerWidths widths) {
  if (const auto* text = value.get_if<std::string>()) return is_utf8(*text);
  if (const auto* table = value.get_if<amqp::FieldTable>()) return survives_json(*table, widths);
  if (const auto* array = value.get_if<amqp::FieldArray>())
    return std::ranges::all_of(array->values,
                               [widths](const auto& item) { return survives_json(item, widths); });
  return value.get_if<amqp::Void>() != nullptr || value.get_if<bool>() != nullptr ||
         value.get_if<std::int64_t>() != nullptr ||
         (widths == IntegerWidths::ignored && value.as_integer().has_value());
}

bool survives_json(const amqp::FieldTable& table, IntegerWidths widths) {
  std::set<std::string_view> names;
  return std::ranges::all_of(table.fields(), [&](const amqp::Field& field) {
    return is_utf8(field.name) && names.insert(field.name).second &&
           survives_json(field.value, widths);
  });
}

// Programs that rewrite a file turn 2.0 into 2, and may change the last digit of a fraction.
bool is_unedited(const json::value& given, const json::value& exported) {
  constexpr double tolerance = 1e-14;
  if (given.is_number() && exported.is_double()) {
    const double original = exported.get_double();
    return std::abs(given.to_number<double>() - original) <= tolerance * std::abs(original);
  }
  if (given.is_array() && exported.is_array())
    return std::ranges::equal(given.get_array(), exported.get_array(), is_unedited);
  if (!given.is_object() || !exported.is_object()) return given == exported;
  return given.get_object().size() == exported.get_object().size() &&
         std::ranges::all_of(exported.get_object(), [&](const auto& member) {
           const json::value* other = given.get_object().if_contains(member.key());
           return other != nullptr && is_unedited(*other, member.value());
         });
}

}  // namespace

void put_arguments(json::object& entry, std::string_view fields, IntegerWidths widths) {
  const amqp::FieldTable table = amqp::decode_table_fields(fields).value_or(amqp::FieldTable());
  entry["arguments"] = json_util::from_table(table);
  if (!survives_json(table, widths)) entry[exact_table_member] = auth::base64_encode(fields);
}

std::expected<amqp::FieldTable, std::string> take_exact_arguments(json::object& arguments,
                                                                  const json::value& exact_table) {
  const auto malformed = std::unexpected(fmt::format(
      "its \"{}\" is damaged: remove it, to import the arguments with the types of JSON",
      exact_table_member));
  if (!exact_table.is_string()) return malformed;
  const auto fields = auth::base64_decode(exact_table.get_string().subview());
  if (!fields) return malformed;
  const auto table = amqp::decode_table_fields(*fields);
  if (!table) return malformed;
  json::object unedited;
  for (const auto& [name, exported] : json_util::from_table(*table))
    if (const json::value* given = arguments.if_contains(name);
        given != nullptr && is_unedited(*given, exported)) {
      unedited[name] = true;
      arguments.erase(name);
    }
  amqp::FieldTable taken;
  for (const amqp::Field& field : table->fields())
    if (unedited.contains(json_util::from_bytes(field.name).get_string()))
      taken.add(field.name, field.value);
  return taken;
}

}  // namespace warren::http
