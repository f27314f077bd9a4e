// Rule: how Warren treats one of RabbitMQ's keys, variables or plugins. The lists are data
// (rabbitmq_keys.cpp, rabbitmq_names.cpp), used both at startup and to generate the manual page. A
// key in Warren's own table (table.h) needs no rule. Pure: any thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/config/entry.h"

namespace warren::config {

enum class Treatment : std::uint8_t {
  applied,  // applied as `key` if that is set; otherwise Warren already behaves that way
  ignored,  // ignored with a notice
  refused,  // the node does not start
};

struct Rule {
  std::string_view names;  // space-separated; {a,b} matches either, and * any text
  Treatment treatment;
  std::string_view reason;   // for a refusal, also says what to write instead
  std::string_view holding;  // space-separated values that match Warren's behaviour
  std::string_view key;
  bool is_catch_all = false;  // RabbitMQ does not have these keys either
};

// In each list, the first matching rule applies.
std::span<const Rule> key_rules();
// For advanced.config and Erlang arguments that key_rules() does not match. This list and the next
// two end with a rule that matches any name.
std::span<const Rule> erlang_rules();
std::span<const Rule> variable_rules();  // without RABBITMQ_
std::span<const Rule> plugin_rules();

// Returns null if no rule matches.
const Rule* find_rule(std::span<const Rule> rules, std::string_view name);

// Reports `entry` if it is ignored or refused. Returns true if it is neither.
bool follow(const Rule& rule, const Entry& entry, Report& report);

// All rules as a page of the manual, in Markdown: docs/reference/rabbitmq-settings.md.
std::string describe_rules();

}  // namespace warren::config
