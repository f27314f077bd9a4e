// The names of the internal parameters that store the claims of shovels (jobs/claim.h). Pure: any
// thread.
#pragma once

#include <string>
#include <string_view>

namespace warren::shovel {

inline constexpr std::string_view claim_prefix = "shovel/";
// Of a static shovel's status. Each node runs its own, so nothing is claimed.
inline constexpr std::string_view static_claim_prefix = "static-shovel/";

std::string claim_name(std::string_view vhost, std::string_view shovel);
std::string static_claim_name(std::string_view node, std::string_view shovel);
// REQUIRES: `name` was returned by static_claim_name().
std::string_view static_shovel_in(std::string_view name);

}  // namespace warren::shovel
