#include "broker/catalog/policy/federation_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/pattern.h"

namespace warren::catalog {

const Argument* find_federation_setting(const Arguments& definition) {
  const auto found = std::ranges::find_if(definition, is_federation_setting, &Argument::name);
  return found == definition.end() ? nullptr : &*found;
}

Result<void> check_federation_settings(const Arguments& definition) {
  const Argument* setting = find_federation_setting(definition);
  if (setting == nullptr) return {};
  if (std::ranges::count_if(definition, is_federation_setting, &Argument::name) > 1)
    return fail(ReplyCode::precondition_failed,
                "cannot specify federation-upstream, federation-upstream-set or "
                "federation-upstream-pattern together");
  if (setting->type != "longstr")
    return fail(ReplyCode::precondition_failed,
                fmt::format("'{}' must be a string", setting->name));
  if (setting->name != upstream_pattern_setting) return {};
  const auto pattern = Pattern::compile(setting->value);
  if (pattern) return {};
  return fail(ReplyCode::precondition_failed,
              fmt::format("invalid value of '{}': {}", setting->name, pattern.error().text));
}

}  // namespace warren::catalog
