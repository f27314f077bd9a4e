// The settings with which a policy federates its exchanges and queues. Pure: any thread.
// Source: the policy validator of RabbitMQ's federation plugins.
#pragma once

#include <string_view>

#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"

namespace warren::catalog {

inline constexpr std::string_view upstream_setting = "federation-upstream";
inline constexpr std::string_view upstream_set_setting = "federation-upstream-set";
inline constexpr std::string_view upstream_pattern_setting = "federation-upstream-pattern";

constexpr bool is_federation_setting(std::string_view name) {
  return name == upstream_setting || name == upstream_set_setting ||
         name == upstream_pattern_setting;
}

// Null if the definition has none of the three.
const Argument* find_federation_setting(const Arguments& definition);

// Errors: 406 for more than one of them, a value that is not a string, or an invalid pattern.
Result<void> check_federation_settings(const Arguments& definition);

}  // namespace warren::catalog
