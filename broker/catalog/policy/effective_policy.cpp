#include "broker/catalog/policy/effective_policy.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/counted_nacks.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/delay_levels.h"
#include "broker/catalog/policy/federation_settings.h"
#include "broker/catalog/policy/policy_settings.h"

namespace warren::catalog {

namespace {

std::string argument_name(std::string_view setting) {
  return "x-" + std::string(setting);
}

// Of two limits. Below 0 there is none, and nobody is late by a time of 0.
bool is_lower(const Argument& a, const Argument& b) {
  const auto value_of = [](const Argument& argument) {
    const auto value = integer_argument({argument}, argument.name);
    const int least = argument.name.ends_with("consumer-timeout") ? 1 : 0;
    return value && *value >= least ? static_cast<std::uint64_t>(*value) : UINT64_MAX;
  };
  return value_of(a) < value_of(b);
}

enum class Wins : std::uint8_t { own, lower, higher, other };

// `mine` keeps what it has, unless `other` wins.
void add(Arguments& mine, const Argument& other, Wins wins) {
  const auto own = std::ranges::find(mine, other.name, &Argument::name);
  if (own == mine.end())
    mine.push_back(other);
  else if (wins == Wins::other || (wins == Wins::lower && is_lower(other, *own)) ||
           (wins == Wins::higher && is_lower(*own, other)))
    *own = other;
}

// Beside an operator's policy.
Wins among_policies(const Argument& setting) {
  const PolicySetting& known = *find_policy_setting(setting.name);
  if (known.rule == PolicyRule::higher) return Wins::higher;
  return known.limit ? Wins::lower : Wins::own;
}

// Beside a queue's own arguments.
Wins over_arguments(const Argument& setting, std::string_view queue_type) {
  const PolicySetting& known = *find_policy_setting(setting.name);
  const bool rules = queue_type == "quorum" && known.rule == PolicyRule::rules_quorum;
  if (queue_type == "stream" || rules) return Wins::other;
  return known.limit ? Wins::lower : Wins::own;
}

Result<void> check_delay_levels(const Argument& argument) {
  if (argument.type != "longstr")
    return fail(ReplyCode::precondition_failed, "'delay-levels' must be a string");
  const auto levels = parse_delay_levels(argument.value);
  if (levels) return {};
  return fail(ReplyCode::precondition_failed,
              fmt::format("invalid value of 'delay-levels': {}", levels.error().text));
}

Result<void> check_delayed_retry(const Arguments& definition) {
  const Argument* type = find_argument(definition, "delayed-retry-type");
  const auto least = integer_argument(definition, "delayed-retry-min");
  const auto most = integer_argument(definition, "delayed-retry-max");
  const bool delays = type != nullptr && type->value != "disabled";
  if (delays && !least)
    return fail(ReplyCode::precondition_failed,
                fmt::format("'delayed-retry-min' is required when 'delayed-retry-type' is '{}'",
                            type->value));
  for (const auto& [name, value] : {std::pair("min", least), std::pair("max", most)})
    if (value && *value <= 0)
      return fail(ReplyCode::precondition_failed,
                  fmt::format("'delayed-retry-{}' must be above 0", name));
  if (least && most && *most < *least)
    return fail(ReplyCode::precondition_failed,
                fmt::format("'delayed-retry-max' ({}) must not be below 'delayed-retry-min' ({})",
                            *most, *least));
  return {};
}

}  // namespace

Result<void> check_policy_definition(const PutPolicy& policy, bool newer) {
  if (policy.definition.empty())
    return fail(ReplyCode::precondition_failed, "a policy needs a definition");
  for (const Argument& argument : policy.definition) {
    const PolicySetting* setting = find_policy_setting(argument.name);
    if (setting == nullptr || (policy.of_operator && !setting->operators) ||
        (setting->newer && !newer))
      return fail(ReplyCode::precondition_failed,
                  fmt::format("'{}' is not recognised as a setting of {}policies", argument.name,
                              policy.of_operator ? "operator " : ""));
    if (argument.name == alternate_exchange_setting && argument.type != "longstr")
      return fail(ReplyCode::precondition_failed, "'alternate-exchange' must be a string");
    if (argument.name == delay_levels_setting)
      if (auto valid = check_delay_levels(argument); !valid) return valid;
    if (argument.name == counts_nacks_key) {
      if (argument.type == "bool") continue;
      return fail(ReplyCode::precondition_failed,
                  fmt::format("'{}' must be true or false, without quotes", argument.name));
    }
    Argument as_argument = argument;
    as_argument.name = argument_name(argument.name);
    if (const auto fault = fault_of_value(as_argument))
      return fail(ReplyCode::precondition_failed,
                  fmt::format("invalid value of '{}': {}", argument.name, *fault));
  }
  if (auto valid = check_federation_settings(policy.definition); !valid) return valid;
  return check_delayed_retry(policy.definition);
}

Arguments effective_definition(const MatchingPolicies& policies) {
  Arguments all;
  if (policies.of_operator != nullptr) all = policies.of_operator->definition;
  if (policies.user != nullptr)
    for (const Argument& argument : policies.user->definition)
      add(all, argument, among_policies(argument));
  return all;
}

Arguments effective_arguments(const QueueInfo& queue, const PolicyBook& policies) {
  Arguments all = queue.arguments;
  const std::string_view type = queue_type_of(queue.arguments);
  for (Argument& argument : effective_definition(policies.matching(queue))) {
    const Wins winner = over_arguments(argument, type);
    argument.name = argument_name(argument.name);
    add(all, argument, winner);
  }
  return all;
}

}  // namespace warren::catalog
