// Rule: what becomes of one of RabbitMQ's keys, variables or plugins. The lists are data
// (rabbitmq_keys.cpp, rabbitmq_names.cpp); the start and the manual's page both read them. A key of
// Warren's own table (table.h) needs no rule. Pure: any thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/config/entry.h"

namespace warren::config {

enum class Treatment : std::uint8_t {
  applied,      // as `key`, if there is one; else Warren does what it is for in any case
  passed_over,  // with a notice
  refused,      // the node does not start
};

struct Rule {
  std::string_view names;  // with blanks between; {a,b} is either, and * any text
  Treatment treatment;
  std::string_view reason;   // of a refusal: also what to write instead
  std::string_view holding;  // values, with blanks between, that ask for what Warren does anyway
  std::string_view key;
};

// In each the first rule that fits counts.
std::span<const Rule> key_rules();
// Beyond key_rules, of advanced.config and Erlang's arguments. One fits any name, as in the next
// two.
std::span<const Rule> erlang_rules();
std::span<const Rule> variable_rules();  // without RABBITMQ_
std::span<const Rule> plugin_rules();

// Null: none fits.
const Rule* find_rule(std::span<const Rule> rules, std::string_view name);

// Reports `entry` if it is passed over or refused. True: it is neither.
bool follow(const Rule& rule, const Entry& entry, Report& report);

// All rules as a page of the manual, in Markdown: docs/rabbitmq-settings.md.
std::string describe_rules();

}  // namespace warren::config
