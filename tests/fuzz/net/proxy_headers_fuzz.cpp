// PROXY headers: the parser never waits for more than the limit, and its result does not depend on
// how the bytes arrive or on what follows them.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "broker/base/check.h"
#include "broker/config/ip_network.h"
#include "broker/net/proxy_header.h"

using namespace warren;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const net::ParsedProxyHeader parsed = net::parse_proxy_header(bytes);
  if (!parsed) return 0;
  if (!*parsed) {
    CHECK(size < net::max_proxy_header_bytes);
    return 0;
  }
  const net::ProxyHeader& header = **parsed;
  CHECK(header.size <= size);
  CHECK(header.source.empty() || config::IpNetwork::parse(header.source).has_value());
  CHECK(net::parse_proxy_header(bytes.substr(0, header.size)).value() == header);
  for (std::size_t part = 0; part < header.size; ++part)
    CHECK(!net::parse_proxy_header(bytes.substr(0, part)).value().has_value());
  return 0;
}
