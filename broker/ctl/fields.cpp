#include "broker/ctl/fields.h"

#include <algorithm>

#include "broker/ctl/format.h"

namespace warren::ctl {

namespace json = boost::json;

const json::value& at(const json::value& value, std::string_view path) {
  static const json::value absent;
  if (path.empty()) return value;
  const std::size_t dot = std::min(path.find('.'), path.size());
  const json::object* object = value.if_object();
  const json::value* inner = object ? object->if_contains(path.substr(0, dot)) : nullptr;
  return inner ? at(*inner, path.substr(std::min(dot + 1, path.size()))) : absent;
}

const json::array& list_at(const json::value& value, std::string_view path) {
  static const json::array absent;
  const json::array* list = at(value, path).if_array();
  return list ? *list : absent;
}

std::string text_at(const json::value& value, std::string_view path) {
  const json::value& found = at(value, path);
  return found.is_string() ? std::string(found.get_string()) : cell_text(found);
}

std::int64_t number_at(const json::value& value, std::string_view path) {
  boost::system::error_code not_number;
  const auto number = at(value, path).to_number<std::int64_t>(not_number);
  return not_number ? 0 : number;
}

bool is_true(const json::value& value, std::string_view path) {
  return at(value, path) == true;
}

}  // namespace warren::ctl
