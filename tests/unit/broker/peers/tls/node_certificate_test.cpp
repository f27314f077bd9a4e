#include "broker/peers/tls/node_certificate.h"

#include <gtest/gtest.h>

#include <random>

#include "broker/tls/authority.h"

namespace warren::peers {
namespace {

TEST(NodeCertificate, CoversItsNamesAndOneLabelPerWildcard) {
  const NodeCertificate certificate{.subject = "CN=common",
                                    .dns_names = {"Host1", "*.nodes", "*", "", "*.0.0.2", "a*.b"},
                                    .ip_addresses = {"10.0.0.1", "fd00::1"}};
  for (const char* host : {"host1", "HOST1.", "warren-0.nodes", "10.0.0.1", "FD00:0::1%eth0"})
    EXPECT_TRUE(certificate.covers(host)) << host;
  for (const char* host : {"", "common", "nodes", ".nodes", "a.b.nodes", "10.0.0.2", "ab.b"})
    EXPECT_FALSE(certificate.covers(host)) << host;
}

TEST(NodeCertificate, RandomNamesMatchOnlyByTheWildcardRule) {
  const NodeCertificate certificate{.dns_names = {"*.b"}};
  constexpr char alphabet[] = "ab.*[]:%";  // with its terminating zero
  std::mt19937 random(1);
  for (int round = 0; round < 50'000; ++round) {
    std::string address;
    while (random() % 6 != 0)
      address += alphabet[random() % sizeof alphabet];
    const std::string host = host_in_address(address);
    const std::size_t dot = host.find('.');
    const bool expected = dot != 0 && dot != host.npos && !host.contains('\0') &&
                          (host.substr(dot) == ".b" || host.substr(dot) == ".b.");
    ASSERT_EQ(certificate.covers(host), expected) << host;
  }
}

TEST(NodeCertificate, NeedsAnExplicitKeyUsage) {
  const tls::PemPair without_usage = tls::create_authority("one", 1).value();
  EXPECT_FALSE(NodeCertificate::parse(without_usage.certificate).has_node_usage);
  EXPECT_FALSE(NodeCertificate::parse("no PEM").has_node_usage);
}

TEST(NodeCertificate, AuthoritiesOverlapIfTheyShareACaOrOneIssuedTheOther) {
  const tls::PemPair one = tls::create_authority("one", 1).value();
  const std::string other = tls::create_authority("one", 1)->certificate;
  const auto below = tls::issue_certificate(one, {tls::Purpose::authority, "below", {}, 1});
  EXPECT_FALSE(authorities_overlap(one.certificate, other));
  EXPECT_TRUE(authorities_overlap(one.certificate, other + one.certificate));
  EXPECT_TRUE(authorities_overlap(one.certificate, below->certificate));
}

}  // namespace
}  // namespace warren::peers
