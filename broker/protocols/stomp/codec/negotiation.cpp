#include "broker/protocols/stomp/codec/negotiation.h"

#include <fmt/format.h>
#include <algorithm>

namespace warren::stomp {

namespace {

std::optional<Version> highest_version(std::string_view offered) {
  for (const Version version : {Version::v1_2, Version::v1_1, Version::v1_0})
    for (const std::string_view name : split_at_commas(offered))
      if (trimmed(name) == version_name(version)) return version;
  return std::nullopt;
}

std::uint32_t at_least_a_second(std::uint32_t interval_ms) {
  return interval_ms == 0 ? 0 : std::max(interval_ms, 1000u);
}

}  // namespace

std::string_view version_name(Version version) {
  if (version == Version::v1_0) return "1.0";
  return version == Version::v1_1 ? "1.1" : "1.2";
}

Checked<Negotiated> negotiate(const Head& connect) {
  const auto version = highest_version(connect.find("accept-version").value_or("1.0"));
  if (!version)
    return fatal("Version mismatch",
                 fmt::format("Supported versions are {}\n", supported_versions));
  const auto intervals = split_at_commas(connect.find("heart-beat").value_or("0,0"));
  const auto from_client = parse_number<std::uint32_t>(intervals.front());
  const auto to_client = parse_number<std::uint32_t>(intervals.back());
  if (intervals.size() != 2 || !from_client || !to_client)
    return fatal("Bad CONNECT", "'heart-beat' must be two numbers of milliseconds.\n");
  return Negotiated{*version, at_least_a_second(*to_client), at_least_a_second(*from_client)};
}

}  // namespace warren::stomp
