#include "broker/catalog/topics/requested_replicas.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

namespace warren::catalog {

namespace {

constexpr char factor_setting_name[] = "warren.replication.factor";
// Each partition ends with a comma, and colons separate its brokers: "1:2,,2:3,".
constexpr char assignment_setting_name[] = "warren.replica.assignment";

std::string_view stored_setting_text(const TopicDefinition& definition, std::string_view name) {
  const auto found = std::ranges::find(definition.settings, name, &TopicSetting::name);
  if (found == definition.settings.end()) return {};
  return found->value;
}

// Removes the text up to the separator from `rest`, and returns it.
std::string_view take_assignment_part(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

// Returns 0 for a text that is no number.
std::int32_t stored_replica_number(std::string_view text) {
  std::int32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace

std::optional<std::uint32_t> requested_factor(const TopicDefinition& definition) {
  const std::int32_t factor =
      stored_replica_number(stored_setting_text(definition, factor_setting_name));
  if (factor < 1) return std::nullopt;
  return static_cast<std::uint32_t>(factor);
}

ReplicaAssignment requested_assignment(const TopicDefinition& definition) {
  ReplicaAssignment assignment;
  std::string_view rest = stored_setting_text(definition, assignment_setting_name);
  while (!rest.empty()) {
    std::vector<std::int32_t>& brokers = assignment.emplace_back();
    for (std::string_view ids = take_assignment_part(rest, ','); !ids.empty();)
      brokers.push_back(stored_replica_number(take_assignment_part(ids, ':')));
  }
  return assignment;
}

std::uint32_t reported_factor(const TopicDefinition& definition, std::uint32_t stored_replicas) {
  return std::min(requested_factor(definition).value_or(stored_replicas), stored_replicas);
}

TopicSetting factor_setting(std::uint32_t factor) {
  return {factor_setting_name, std::to_string(factor)};
}

TopicSetting assignment_setting(const ReplicaAssignment& assignment) {
  TopicSetting setting{assignment_setting_name, ""};
  for (std::size_t i = 0; i < std::min(assignment.size(), max_assigned_partitions); ++i)
    setting.value += fmt::format("{},", fmt::join(assignment[i], ":"));
  return setting;
}

}  // namespace warren::catalog
