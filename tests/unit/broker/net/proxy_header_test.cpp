#include "broker/net/proxy_header.h"

#include <gtest/gtest.h>

namespace warren::net {
namespace {

std::string proxy_v2(char command, char protocol, const std::string& body) {
  return std::string("\r\n\r\n\0\r\nQUIT\n", 12) + command + protocol +
         static_cast<char>(body.size() >> 8) + static_cast<char>(body.size()) + body;
}

TEST(ProxyHeader, Version1ShowsMappedAddressesAsIpv4) {
  EXPECT_EQ(parse_proxy_header("PROXY TCP6 ::ffff:1.2.3.4 0::1 1 65535\r\nAMQP").value(),
            (ProxyHeader{40, "1.2.3.4", "::1", 1, 65535}));
}

TEST(ProxyHeader, Version2SkipsExtensions) {
  EXPECT_EQ(parse_proxy_header(proxy_v2(0x21, 0x11, "\1\2\3\4\5\6\7\10\377\1\1\2more")).value(),
            (ProxyHeader{32, "1.2.3.4", "5.6.7.8", 65281, 258}));
}

TEST(ProxyHeader, AHealthCheckHasNoAddresses) {
  EXPECT_EQ(parse_proxy_header(proxy_v2(0x20, 0x11, std::string(12, 'x'))).value(),
            ProxyHeader{28});
}

TEST(ProxyHeader, MalformedHeadersAreRefused) {
  const std::string headers[] = {"A",
                                 "PROXY \r\n",
                                 "PROXY TCP4 ::1 ::1 1 2\r\n",
                                 "PROXY TCP6 ::1 ::1 1 65536\r\n",
                                 "PROXY TCP6 ::1 ::1 1 \r\n",
                                 "PROXY " + std::string(101, 'x'),
                                 proxy_v2(0x31, 0x11, ""),
                                 proxy_v2(0x21, 0x21, std::string(35, 'x')),
                                 proxy_v2(0x20, 0, std::string(5000, 'x'))};
  for (const std::string& header : headers)
    EXPECT_FALSE(parse_proxy_header(header).has_value()) << header;
}

}  // namespace
}  // namespace warren::net
