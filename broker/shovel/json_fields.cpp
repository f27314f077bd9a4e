#include "broker/shovel/json_fields.h"

#include <boost/json/parse.hpp>

namespace warren::shovel {

const json::value& member(const json::value& object, std::string_view name) {
  static const json::value absent;
  const json::value* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return found != nullptr ? *found : absent;
}

std::string text_at(const json::value& object, std::string_view name) {
  const json::string* text = member(object, name).if_string();
  return text != nullptr ? std::string(text->data(), text->size()) : std::string();
}

bool flag_at(const json::value& object, std::string_view name) {
  const bool* flag = member(object, name).if_bool();
  return flag != nullptr && *flag;
}

std::optional<std::uint64_t> count_at(const json::value& object, std::string_view name) {
  json::error_code none;
  const auto count = member(object, name).to_number<std::uint64_t>(none);
  return none ? std::nullopt : std::optional(count);
}

const json::array& items_of(const json::value& array) {
  static const json::array none;
  return array.is_array() ? array.get_array() : none;
}

json::value parsed(std::string_view text) {
  json::error_code ignored;
  return json::parse(text, ignored);
}

}  // namespace warren::shovel
