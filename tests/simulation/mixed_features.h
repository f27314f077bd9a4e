// The features of the mixed plan: clients, faults and phases that each seed draws independently of
// each other. Every pair of them is a rare case.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/plan.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

struct Feature {
  std::string_view name;
  bool Plan::* flag;
  // A key of World::tally. A run that has drawn the feature counts for it only with this key.
  std::string_view evidence;
};
using Features = std::vector<const Feature*>;

Features all_features();
Features features_of(std::uint64_t seed);
// The names of their pairs, such as "moves + membership".
std::vector<std::string> pairs_of(const Features& features);
// The pairs whose two features have both taken effect in that seed's run.
std::vector<std::string> reached_pairs(std::uint64_t seed, const Tally& tally);

}  // namespace warren::simulation
