#include "broker/config/table.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "broker/base/secrets.h"
#include "broker/base/utf8.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

template <typename... Cases>
struct Match : Cases... {
  using Cases::operator()...;
};

const char* word_for(Unit unit) {
  switch (unit) {
    case Unit::bytes:
      return "bytes";
    case Unit::seconds:
      return "s";
    case Unit::milliseconds:
      return "ms";
    case Unit::port:
      return "port or host:port";
    case Unit::flag:
      return "true or false";
    case Unit::none:
      return "number";
    case Unit::text:
    case Unit::choice:
      return "text";
  }
  return "";
}

std::string out_of_bounds(const Setting& setting, std::uint64_t value) {
  const bool open = setting.maximum == std::numeric_limits<std::uint64_t>::max();
  return fmt::format("{} is out of bounds: the allowed range is {} to {}{}", value, setting.minimum,
                     open ? "any" : fmt::to_string(setting.maximum),
                     setting.unit == Unit::none ? "" : fmt::format(" {}", word_for(setting.unit)));
}

// Returns what a setting accepts, such as "bytes, 8192 to 16777216".
std::string allowed_values(const Setting& setting) {
  if (!setting.choices.empty()) return std::string(setting.choices);
  const char* unit = word_for(setting.unit);
  if (setting.maximum != std::numeric_limits<std::uint64_t>::max())
    return fmt::format("{}, {} to {}", unit, setting.minimum, setting.maximum);
  return setting.minimum == 0 ? unit : fmt::format("{}, at least {}", unit, setting.minimum);
}

bool is_choice(std::string_view choices, std::string_view value) {
  while (!choices.empty()) {
    const std::size_t bar = std::min(choices.find('|'), choices.size());
    if (choices.substr(0, bar) == value) return true;
    choices.remove_prefix(std::min(bar + 1, choices.size()));
  }
  return false;
}

// RabbitMQ has two parsers for sizes, and each of its keys keeps the meaning that it has there.
SizeUnits size_units_of(std::string_view key) {
  if (key.ends_with("frame_max")) return SizeUnits::binary;
  const bool is_limit = key.ends_with(".absolute") || key.starts_with("total_memory_");
  return is_limit ? SizeUnits::decimal : SizeUnits::mixed;
}

Parsed<std::uint64_t> number_for(const Setting& setting, std::string_view value) {
  return setting.unit == Unit::bytes ? parse_bytes(value, size_units_of(setting.key))
                                     : parse_number(value);
}

std::string assign_number(const Setting& setting, std::uint64_t& field, std::string_view value) {
  const auto number = number_for(setting, value);
  if (!number) return number.error();
  if (*number < setting.minimum || *number > setting.maximum) {
    return out_of_bounds(setting, *number);
  }
  field = *number;
  return {};
}

std::string assign_time(const Setting& setting, Milliseconds& field, std::string_view value) {
  const auto time = parse_milliseconds(value);
  if (!time) return time.error();
  const auto count = static_cast<std::uint64_t>(time->count());
  if (count < setting.minimum || count > setting.maximum) return out_of_bounds(setting, count);
  field = *time;
  return {};
}

std::string assign_text(const Setting& setting, std::string& field, std::string_view value) {
  if (setting.unit == Unit::choice && !is_choice(setting.choices, lower(value))) {
    return fmt::format("'{}' is not allowed here: use one of {}", value, setting.choices);
  }
  field = setting.unit == Unit::choice ? lower(value) : std::string(value);
  return {};
}

// A dot within a name is written "\." in a key.
std::string unescaped(std::string_view part, std::string_view dot) {
  std::string out(part);
  for (std::size_t at = 0; (at = out.find("\\.", at)) != out.npos; at += dot.size())
    out.replace(at, 2, dot);
  return out;
}

// The part of `key` that stands for the pattern's last "$part", if the pattern matches.
const char* const no_match = nullptr;
std::string_view part_of(std::string_view pattern, std::string_view key) {
  const std::size_t dollar = pattern.find('$');
  if (dollar == std::string_view::npos) {
    return pattern == key ? key.substr(key.size()) : std::string_view(no_match, 0);
  }
  if (!key.starts_with(pattern.substr(0, dollar)) || key.size() == dollar) {
    return std::string_view(no_match, 0);
  }
  const std::string_view part = key.substr(dollar);
  const bool number = part.find_first_not_of("0123456789") == std::string_view::npos;
  const auto dots = [](std::string_view text) { return std::ranges::count(text, '.'); };
  if (dots(unescaped(part, "")) != dots(pattern.substr(dollar)) ||
      (pattern.substr(dollar) == "$n" && !number)) {
    return std::string_view(no_match, 0);
  }
  return part;
}

// These values may be any bytes. All others must be UTF-8, because other nodes receive them as
// text.
bool takes_any_bytes(const Setting& setting) {
  constexpr std::string_view keys[] = {
      "data_dir",       "log.file",         "listeners.unix.$name",    "default_user",
      "default_pass",   "default_vhost",    "default_user_tags.$name", "loopback_users.$name",
      "loopback_users", "product.name",     "product.version",         "log.dir",
      "pid_file",       "load_definitions", rabbitmq_folder_key};
  return std::ranges::find(keys, setting.key) != std::end(keys);
}

}  // namespace

std::string environment_name(std::string_view key) {
  std::string out = key.starts_with("warren.") ? "" : "WARREN_";
  for (const char c : key) {
    const bool letter = c >= 'a' && c <= 'z';
    out += letter ? static_cast<char>(c - 'a' + 'A') : c == '.' ? '_' : c;
  }
  return out;
}

std::string key_of_variable(std::string_view name) {
  std::string pattern_key;
  for (const Setting& setting : all_settings()) {
    const std::size_t dollar = setting.key.find('$');
    const std::string known = environment_name(setting.key.substr(0, dollar));
    if (dollar == std::string::npos && known == name) return setting.key;
    if (dollar == std::string::npos || !name.starts_with(known) || name == known) continue;
    std::string key = setting.key.substr(0, dollar);
    for (const char c : name.substr(known.size())) {
      key += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    pattern_key = key;
  }
  return pattern_key;
}

bool is_rabbitmqs(const Setting& setting) {
  constexpr std::string_view own[] = {"warren.",
                                      "node.",
                                      "cluster.",
                                      "raft.",
                                      "routing.",
                                      "attach.",
                                      "publish.",
                                      "connection.",
                                      "test.",
                                      "s3.",
                                      "data_dir",
                                      "delivery_limit_counts_nacks",
                                      "pid_file",
                                      "listeners.unix.",
                                      "event_exchange.enabled",
                                      "trust_store.enabled",
                                      "rabbitmq_version",
                                      "management.enabled"};
  if (setting.key.ends_with(".crlfile") || setting.key.contains(".sni_hosts.")) return false;
  for (const Plugin* plugin : all_plugins) {
    const auto begins = [&](auto start) { return setting.key.starts_with(plugin->key(start)); };
    if (begins("enabled") || std::ranges::any_of(plugin->own_keys, begins)) return false;
  }
  return std::ranges::none_of(own, [&](auto start) { return setting.key.starts_with(start); });
}

std::optional<std::uint64_t> nearest_bound(const Setting& setting, std::string_view value) {
  const auto number = number_for(setting, value);
  if (!number) return std::nullopt;
  const std::uint64_t nearest = std::clamp(*number, setting.minimum, setting.maximum);
  return nearest == *number ? std::nullopt : std::optional(nearest);
}

const Setting* find_setting(std::string_view key) {
  const Setting* pattern = nullptr;
  for (const Setting& setting : all_settings()) {
    if (part_of(setting.key, key).data() == no_match) continue;
    if (!setting.key.contains('$')) return &setting;  // a plain key goes before a pattern
    pattern = &setting;
  }
  return pattern;
}

std::string assign(Settings& settings, std::string_view key, std::string_view value) {
  const Setting* setting = find_setting(key);
  if (!setting) {
    const UnknownKey unknown = unknown_key("", key);
    return fmt::format("unknown setting '{}': {}", unknown.name,
                       unknown.is_near() ? fmt::format("did you mean '{}'?", unknown.nearest)
                                         : "see warren-server --help-config");
  }
  if (!is_utf8(value) && !takes_any_bytes(*setting))
    return fmt::format("{}: '{}' is not UTF-8: write it in that encoding", key,
                       as_utf8(std::string(is_secret_name(key) ? hidden_secret : value)));
  std::string problem =
      std::visit(Match{[&](std::string Settings::* field) {
                         return assign_text(*setting, settings.*field, value);
                       },
                       [&](std::uint64_t Settings::* field) {
                         return assign_number(*setting, settings.*field, value);
                       },
                       [&](bool Settings::* field) -> std::string {
                         const auto flag = parse_bool(value);
                         if (!flag) return flag.error();
                         settings.*field = *flag;
                         return {};
                       },
                       [&](Milliseconds Settings::* field) {
                         return assign_time(*setting, settings.*field, value);
                       },
                       [&](const Assign& assign) {
                         return assign(settings, unescaped(part_of(setting->key, key), "."), value);
                       }},
                 setting->field);
  return problem.empty() ? problem : fmt::format("{}: {}", key, without_uri_secrets(problem));
}

std::string value_of(const Setting& setting, const Settings& settings) {
  return std::visit(
      Match{
          [&](std::string Settings::* field) { return settings.*field; },
          [&](std::uint64_t Settings::* field) { return fmt::to_string(settings.*field); },
          [&](bool Settings::* field) { return std::string(settings.*field ? "true" : "false"); },
          [&](Milliseconds Settings::* field) { return fmt::to_string((settings.*field).count()); },
          [&](const Assign&) { return setting.default_text; }},
      setting.field);
}

std::string describe_settings() {
  std::string out;
  for (const Setting& setting : all_settings()) {
    out += fmt::format("{} = {}\n    {}.\n    Value: {}.\n", setting.key, value_of(setting, {}),
                       setting.reason, allowed_values(setting));
  }
  return out;
}

}  // namespace warren::config
