// What the system tells of this machine and process. Any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace warren::runtime {

struct InterfaceAddress {
  std::string name, address, netmask;
};
// Those of IP.
std::vector<InterfaceAddress> interface_addresses();

enum class Family : std::uint8_t { ipv4, ipv6 };
// Blocks: it may ask a name server. The error is the resolver's.
std::expected<std::set<std::string>, std::string> resolve(const std::string& name, Family family);

std::map<std::string, std::string> environment();

}  // namespace warren::runtime
