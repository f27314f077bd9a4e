// The internal parameters of a cluster that was restored from an archive. Pure.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>

#include "broker/base/ids.h"
#include "broker/base/standstills.h"
#include "broker/catalog/commands/metadata_commands.h"
#include "broker/catalog/snapshot.h"

namespace warren::catalog {

// Owner: a restore from an archive. Value: the archived cluster's first id, from which the ids that
// clients see are derived. Lifetime: never deleted.
inline constexpr char archived_origin_parameter[] = "restored/origin";

// True while no shovel and no federation link may run, because they would act on the systems with
// which the archived cluster works.
inline bool are_links_paused(const Snapshot& catalog) {
  return catalog.parameters().find({"", internal_component, paused_links_parameter}) != nullptr;
}

// The reason that listings show for a paused shovel or link.
inline constexpr char paused_links_reason[] =
    "this cluster was restored from an archive: run 'warrenctl resume_links' once the archived "
    "cluster is gone";

// One for each restore, oldest first. The parameter's value is `[at,ms,at,ms,...]`.
inline Standstills standstills(const Snapshot& catalog) {
  Standstills all;
  const ParameterInfo* found =
      catalog.parameters().find({"", internal_component, standstills_parameter});
  if (found == nullptr) return all;
  const char* const end = found->value.data() + found->value.size();
  for (const char* next = found->value.data(); end - next > 1;) {
    Standstill one;
    next = std::from_chars(next + 1, end, one.at.value).ptr;
    if (next != end) next = std::from_chars(next + 1, end, one.ms).ptr;
    all.add(one);
  }
  return all;
}

// Adds the standstill between two readings of the wall clock. It begins a second late, so that it
// follows the last entries of the moment, which were stamped while the groups were being held.
inline PutParameter add_standstill(const Snapshot& catalog, std::uint64_t from_ms,
                                   std::uint64_t to_ms) {
  constexpr std::uint64_t margin_ms = 1000;
  from_ms = std::clamp(to_ms, from_ms, from_ms + margin_ms);
  std::string value = "[";
  Stamp at(from_ms);
  const Standstills earlier = standstills(catalog);
  for (const Standstill& one : earlier.all()) {
    value += std::to_string(one.at.value) + "," + std::to_string(one.ms) + ",";
    at.value -= one.ms;
  }
  value += std::to_string(at.value) + "," + std::to_string(to_ms > from_ms ? to_ms - from_ms : 0);
  return {"", internal_component, standstills_parameter, value + "]"};
}

}  // namespace warren::catalog
