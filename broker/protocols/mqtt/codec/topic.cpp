#include "broker/protocols/mqtt/codec/topic.h"

#include <algorithm>

#include "broker/base/utf8.h"

namespace warren::mqtt {

namespace {

constexpr std::string_view sparkplug_dot = "___";

// Returns the position of `dot` in a first level such as "spBv1.0", or npos.
std::size_t find_sparkplug_dot(std::string_view text, std::string_view dot, char separator) {
  constexpr std::string_view digits = "0123456789";
  constexpr std::size_t major = 4, npos = std::string_view::npos;
  if (!text.starts_with("spAv") && !text.starts_with("spBv")) return npos;
  const std::size_t at = text.find_first_not_of(digits, major);
  if (at == major || at == npos || !text.substr(at).starts_with(dot)) return npos;
  const std::size_t minor = at + dot.size();
  const std::size_t end = text.find_first_not_of(digits, minor);
  return end != minor && end != npos && text[end] == separator ? at : npos;
}

void dots_to_slashes(std::string_view key, bool sparkplug, std::string& out) {
  out.assign(key);
  std::ranges::replace(out, '.', '/');
  if (!sparkplug) return;
  if (const std::size_t at = find_sparkplug_dot(key, sparkplug_dot, '.'); at != std::string::npos)
    out.replace(at, sparkplug_dot.size(), ".");
}

bool levels_match(std::string_view pattern, std::string_view name) {
  while (pattern != "#") {
    const std::size_t pattern_end = pattern.find('/'), name_end = name.find('/');
    const std::string_view level = pattern.substr(0, pattern_end);
    if (level != "+" && level != name.substr(0, name_end)) return false;
    if (pattern_end == std::string_view::npos) return name_end == std::string_view::npos;
    pattern.remove_prefix(pattern_end + 1);
    if (name_end == std::string_view::npos) return pattern == "#";
    name.remove_prefix(name_end + 1);
  }
  return true;
}

bool is_forbidden_in_topic(char byte) {
  return byte == '+' || byte == '#' || byte == '\0';
}

}  // namespace

bool is_valid_filter(std::string_view filter) {
  if (filter.empty() || filter.size() > max_filter_bytes) return false;
  for (std::size_t levels = 0; levels < max_filter_levels; ++levels) {
    if (filter == "#") return true;
    const std::size_t end = filter.find('/');
    const std::string_view level = filter.substr(0, end);
    if (level != "+" && std::ranges::any_of(level, is_forbidden_in_topic)) return false;
    if (end == std::string_view::npos) return true;
    filter.remove_prefix(end + 1);
  }
  return false;
}

bool topic_matches(std::string_view filter, std::string_view topic) {
  if (topic.starts_with('$') && !filter.starts_with('$')) return false;
  return levels_match(filter, topic);
}

std::optional<ParsedFilter> parse_filter(std::string_view text) {
  constexpr std::string_view shared = "$share/";
  ParsedFilter parsed{{}, text};
  if (text.starts_with(shared)) {
    const std::size_t end = text.find('/', shared.size());
    if (end == std::string_view::npos || text.size() > max_filter_bytes) return std::nullopt;
    parsed = {text.substr(shared.size(), end - shared.size()), text.substr(end + 1)};
    if (parsed.share_name.empty() || std::ranges::any_of(parsed.share_name, is_forbidden_in_topic))
      return std::nullopt;
  }
  if (!is_valid_filter(parsed.filter)) return std::nullopt;
  return parsed;
}

void to_routing_key(std::string_view topic, bool sparkplug, std::string& key) {
  constexpr std::size_t longest_key = 255;
  key.assign(topic.substr(0, longest_key + 1));
  if (sparkplug)
    if (const std::size_t at = find_sparkplug_dot(key, ".", '/'); at != std::string::npos)
      key.replace(at, 1, sparkplug_dot);
  std::ranges::replace(key, '/', '.');
  std::ranges::replace(key, '+', '*');
  if (key.size() > longest_key) key.resize(utf8_prefix(key, longest_key).size());
}

void to_topic(std::string_view key, bool sparkplug, std::string& topic) {
  dots_to_slashes(key.empty() ? "." : key, sparkplug, topic);
  const bool is_text = is_utf8(topic);
  for (char& byte : topic)
    if (is_forbidden_in_topic(byte) || (!is_text && static_cast<unsigned char>(byte) >= 0x80))
      byte = '_';
}

std::string filter_of_binding_key(std::string_view key, bool sparkplug) {
  std::string filter;
  dots_to_slashes(key, sparkplug, filter);
  std::ranges::replace(filter, '*', '+');
  return filter;
}

}  // namespace warren::mqtt
