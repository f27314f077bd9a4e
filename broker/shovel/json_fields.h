// Members of JSON that others wrote: what is absent or of another type reads as empty. Pure.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren::shovel {

namespace json = boost::json;

// Null when absent. Lives as long as `object`.
const json::value& member(const json::value& object, std::string_view name);
std::string text_at(const json::value& object, std::string_view name);
bool flag_at(const json::value& object, std::string_view name);
// None below 0.
std::optional<std::uint64_t> count_at(const json::value& object, std::string_view name);
const json::array& items_of(const json::value& array);
// Null when it is no JSON.
json::value parsed(std::string_view text);

}  // namespace warren::shovel
