#include "broker/config/settings.h"

#include <fmt/format.h>

#include <algorithm>

namespace warren::config {

std::string Endpoint::text() const {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

std::vector<std::string> Settings::offered_mechanisms() const {
  std::vector<std::string> offered;
  for (const auto& [name, mechanism] : mechanisms)
    if (mechanism.ends_with("PLAIN") || mechanism == "EXTERNAL") offered.push_back(mechanism);
  return offered;
}

}  // namespace warren::config
