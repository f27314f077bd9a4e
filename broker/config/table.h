// The table of settings as data: key, field, unit, bounds, reason of the default. Parsing,
// checking, --help-config and the documentation all read this one table. Pure: any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "broker/config/settings.h"

namespace warren::config {

enum class Unit : std::uint8_t { none, bytes, seconds, milliseconds, port, text, flag, choice };

// Reads text into settings; returns what is wrong and what is allowed, or an empty string.
// `part` is what stood in place of the key's "$part".
using Assign = std::function<std::string(Settings&, std::string_view part, std::string_view value)>;

using Field = std::variant<std::string Settings::*, std::uint64_t Settings::*, bool Settings::*,
                           Milliseconds Settings::*, Assign>;

struct Setting {
  std::string key;  // it may end in "$name": any word, "$n": a number, or "$name.$key"
  Unit unit;
  Field field;
  std::string reason;  // what it does, and why this default
  std::uint64_t minimum = 0;
  std::uint64_t maximum = std::numeric_limits<std::uint64_t>::max();
  std::string choices;         // for Unit::choice: "debug|info"
  std::string default_text{};  // for an Assign, which has no field to print
};

// Files are found by it, before the table is asked.
constexpr std::string_view rabbitmq_folder_key = "warren.rabbitmq_folder";

std::span<const Setting> all_settings();

// The setting that `key` names, or null.
const Setting* find_setting(std::string_view key);

// "log.console.level" -> "WARREN_LOG_CONSOLE_LEVEL"
std::string environment_name(std::string_view key);

// The key that a variable WARREN_… names, or empty. A "$part" is in small letters.
std::string key_of_variable(std::string_view name);

// Does RabbitMQ have the key too?
bool is_rabbitmqs(const Setting& setting);

// For a number beyond the setting's bounds.
std::optional<std::uint64_t> nearest_bound(const Setting& setting, std::string_view value);

// Assigns; returns what is wrong and what is allowed, or an empty string.
std::string assign(Settings& settings, std::string_view key, std::string_view value);

// As it would be written. Of an Assign, which has no field: its default.
std::string value_of(const Setting& setting, const Settings& settings);

// "key = default  # unit; reason", one a line: what `warren-server --help-config` prints.
std::string describe_settings();

}  // namespace warren::config
