#include "broker/json/legacy_names.h"

#define XXH_INLINE_ALL
#include <fmt/format.h>
#include <xxhash.h>

#include <boost/json/array.hpp>
#include <cstdint>

#include "broker/base/utf8.h"
#include "broker/json/fields.h"

namespace warren::json_util {

namespace {

bool erase_long_arguments(boost::json::object& row) {
  boost::json::value* given = row.if_contains("arguments");
  if (given == nullptr || !given->is_object()) return false;
  boost::json::object& arguments = given->get_object();
  const std::size_t before = arguments.size();
  for (auto* at = arguments.begin(); at != arguments.end();)
    at = at->key().size() > UINT8_MAX ? arguments.erase(at) : at + 1;
  return arguments.size() < before;
}

}  // namespace

std::string declarable_name(std::string_view name) {
  if (name.size() <= UINT8_MAX && name.find_first_of("\r\n") == std::string_view::npos)
    return std::string(name);
  std::string start(utf8_prefix(name, 200));
  std::erase_if(start, [](char c) { return c == '\r' || c == '\n'; });
  return start + "-" + std::to_string(XXH64(name.data(), name.size(), 0));
}

std::string exported_text(std::string text) {
  if (is_utf8(text)) return text;
  constexpr std::size_t longest_character = 4;
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    std::size_t size = 1;
    while (size <= longest_character && !is_utf8(rest.substr(0, size)))
      ++size;
    if (size <= longest_character) {
      out += rest.substr(0, size);
      rest.remove_prefix(size);
    } else {
      out += fmt::format("\uFFFD{:02X}", static_cast<unsigned char>(rest.front()));
      rest.remove_prefix(1);
    }
  }
  return out;
}

std::string declarable_vhost(std::string_view name) {
  const std::string text = as_utf8(std::string(name));
  return text.size() <= UINT8_MAX ? text : declarable_name(text);
}

std::string make_declarable(std::string_view section, boost::json::object& row) {
  const auto rename = [](boost::json::value* name) {
    if (name != nullptr && name->is_string()) *name = declarable_name(name->get_string());
  };
  if (section == "bindings") {
    rename(row.if_contains("source"));
    rename(row.if_contains("destination"));
    if (text_at(row, "routing_key").size() > UINT8_MAX) rename(row.if_contains("routing_key"));
  } else if (section == "warren_topics" && !items_at(row, "partitions").empty()) {
    for (boost::json::value& name : row["partitions"].get_array())
      rename(&name);
  } else if (section == "exchanges" || section == "queues") {
    const std::string name = text_at(row, "name");
    const bool loses_arguments = erase_long_arguments(row);
    rename(row.if_contains("name"));
    if (text_at(row, "name") != name)
      return "'" + name + "' is not a valid name, and becomes '" + text_at(row, "name") + "'";
    if (loses_arguments) return "'" + name + "' loses the arguments whose names exceed 255 bytes";
  }
  return "";
}

}  // namespace warren::json_util
