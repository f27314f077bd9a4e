#include "broker/config/ip_network.h"

#include <arpa/inet.h>

#include <string>

#include "broker/config/values.h"

namespace warren::config {

std::optional<IpNetwork> IpNetwork::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string address(text.substr(0, slash));
  IpNetwork network;
  network.is_ipv6_ = address.contains(':');
  const int family = network.is_ipv6_ ? AF_INET6 : AF_INET;
  if (::inet_pton(family, address.c_str(), network.bytes_.data()) != 1) return std::nullopt;
  network.prefix_bits_ = network.is_ipv6_ ? 128 : 32;
  if (slash == text.npos) return network;
  const auto bits = parse_number(text.substr(slash + 1));
  if (!bits || *bits > network.prefix_bits_) return std::nullopt;
  network.prefix_bits_ = *bits;
  return network;
}

bool IpNetwork::contains(std::string_view address) const {
  const std::optional<IpNetwork> other = parse(address.substr(0, address.find('%')));
  if (!other || other->is_ipv6_ != is_ipv6_) return false;
  for (std::size_t bit = 0; bit < prefix_bits_; ++bit)
    if (((bytes_[bit / 8] ^ other->bytes_[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
  return true;
}

}  // namespace warren::config
