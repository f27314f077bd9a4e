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
    if (mechanism.ends_with("PLAIN")) offered.push_back(mechanism);
  return offered;
}

bool Settings::is_loopback_user(const std::string& user) const {
  return std::ranges::find(loopback_users, user) != loopback_users.end();
}

}  // namespace warren::config
