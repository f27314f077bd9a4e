#include "broker/config/sources/unknown_key.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/base/edit_distance.h"
#include "broker/base/utf8.h"
#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

constexpr std::size_t max_compared_bytes = 255;

// Replaces each "$name" of a setting's key with the word that `key` has in its place.
std::string with_words_of(std::string_view key, std::string_view pattern) {
  const std::vector<std::string_view> given = split(key, '.');
  std::vector<std::string_view> parts = split(pattern, '.');
  for (std::size_t i = 0; i < std::min(parts.size(), given.size()); ++i)
    if (parts[i].starts_with('$')) parts[i] = given[i];
  return fmt::format("{}", fmt::join(parts, "."));
}

UnknownKey with_nearest(std::string place, std::string_view name, const auto& spelling_of) {
  UnknownKey unknown{std::move(place), as_utf8(std::string(name.substr(0, max_compared_bytes))), "",
                     SIZE_MAX};
  for (const Setting& setting : all_settings()) {
    std::string candidate = spelling_of(unknown.name, setting.key);
    const std::size_t distance = edit_distance(unknown.name, candidate);
    // An equal one has got a word that its "$n" does not accept.
    if (distance == 0 || distance >= unknown.distance) continue;
    unknown.nearest = std::move(candidate);
    unknown.distance = distance;
  }
  return unknown;
}

}  // namespace

UnknownKey unknown_key(std::string place, std::string_view key) {
  return with_nearest(as_utf8(std::move(place)), key, with_words_of);
}

UnknownKey unknown_variable(std::string_view name) {
  return with_nearest("environment: ", name, [](std::string_view given, std::string_view key) {
    const std::size_t dollar = key.find('$');
    std::string variable = environment_name(key.substr(0, dollar));
    if (dollar != key.npos) variable += given.substr(given.rfind('_') + 1);
    return variable;
  });
}

}  // namespace warren::config
