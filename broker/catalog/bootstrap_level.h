// The feature level at which a cluster was bootstrapped. It selects the defaults that an upgrade
// must not change. Pure.
#pragma once

#include "broker/catalog/commands/metadata_commands.h"
#include "broker/catalog/snapshot.h"

namespace warren::catalog {

constexpr Level current_defaults_level{5};
// An internal parameter. Clusters that were bootstrapped at a lower level lack it.
constexpr const char* bootstrap_level_parameter = "bootstrap-level";

inline bool has_current_defaults(const Snapshot& catalog) {
  return catalog.parameters().find({"", internal_component, bootstrap_level_parameter}) != nullptr;
}

}  // namespace warren::catalog
