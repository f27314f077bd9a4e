// IpNetwork: a range of IPv4 or IPv6 addresses. A plain value: any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::config {

class IpNetwork {
 public:
  // "10.0.0.0/8", "fd00::/8", or a single address.
  static std::optional<IpNetwork> parse(std::string_view text);
  // False for any text that is not an address.
  bool contains(std::string_view address) const;

 private:
  std::array<std::uint8_t, 16> bytes_{};
  std::size_t prefix_bits_ = 0;
  bool is_ipv6_ = false;
};

}  // namespace warren::config
