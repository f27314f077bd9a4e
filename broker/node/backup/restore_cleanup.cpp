#include "broker/node/backup/restore_cleanup.h"

#include <utility>

#include "broker/catalog/backup_parameters.h"
#include "broker/json/fields.h"
#include "broker/queue/filling.h"

namespace warren {

namespace {

constexpr std::chrono::hours journal_check_period{1};  // a check sorts all parameters

bool is_abandoned_journal(const catalog::ParameterInfo& parameter, std::uint64_t wall_ms) {
  if (parameter.component != catalog::internal_component ||
      !parameter.name.starts_with(catalog::restore_journal_prefix))
    return false;
  const std::chrono::seconds written(
      json_util::integer_at(json_util::parsed(parameter.value), catalog::restore_journal_time));
  return written + RestoreCleanup::journal_lifetime <= std::chrono::milliseconds(wall_ms);
}

}  // namespace

std::vector<RestoreCleanup::Deletion> RestoreCleanup::due(const catalog::Snapshot& catalog,
                                                          BootTime now, std::uint64_t wall_ms) {
  std::vector<Deletion> deletions;
  const auto add_parameter = [&](const catalog::ParameterInfo& parameter) {
    deletions.push_back({"the parameter " + parameter.name,
                         catalog::DeleteParameter{"", parameter.component, parameter.name}});
  };
  if (const catalog::ParameterInfo* lease = catalog.parameters().find(
          {"", catalog::internal_component, catalog::restore_lease_parameter})) {
    if (std::exchange(lease_value_, lease->value) != lease->value) lease_renewed_ = now;
    if (now >= lease_renewed_ + lease_timeout) add_parameter(*lease);
  } else {
    for (const catalog::PolicyInfo& policy : catalog.policies()->all())
      if (policy.of_operator && policy.name == queue::filling_policy &&
          policy.pattern.text() == queue::leased_filling_pattern)
        deletions.push_back({"the policy " + policy.name + " in vhost '" + policy.vhost + "'",
                             catalog::DeletePolicy{policy.vhost, policy.name, true}});
  }
  if (journals_checked_ && now < *journals_checked_ + journal_check_period) return deletions;
  journals_checked_ = now;
  for (const catalog::ParameterInfo* parameter : catalog.parameters().all())
    if (is_abandoned_journal(*parameter, wall_ms)) add_parameter(*parameter);
  return deletions;
}

}  // namespace warren
