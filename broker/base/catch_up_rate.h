// The global parameter with which an operator sets the bytes per second at which a node receives
// replicas beside clients. The broker, its HTTP API and warrenctl share it. Pure.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace warren {

inline constexpr std::string_view catch_up_rate_parameter = "warren_catch_up_rate";

// The minimum keeps the pause after each piece short, and rejects a number that lacks its unit.
inline constexpr std::uint64_t min_catch_up_rate = std::uint64_t{1} << 20;
inline constexpr std::uint64_t max_catch_up_rate = std::uint64_t{1} << 40;

constexpr bool is_catch_up_rate(std::uint64_t rate) {
  return rate >= min_catch_up_rate && rate <= max_catch_up_rate;
}

// Returns nullopt unless the parameter's JSON is an integer within the limits.
inline std::optional<std::uint64_t> parse_catch_up_rate(std::string_view json) {
  std::uint64_t rate = 0;
  const char* const end = json.data() + json.size();
  const auto [rest, error] = std::from_chars(json.data(), end, rate);
  if (error != std::errc() || rest != end || !is_catch_up_rate(rate)) return std::nullopt;
  return rate;
}

}  // namespace warren
