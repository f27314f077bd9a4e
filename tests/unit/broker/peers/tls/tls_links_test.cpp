#include "broker/peers/tls/tls_links.h"

#include <gtest/gtest.h>

namespace warren::peers {
namespace {

TlsLinks::Time at_second(int second) {
  return TlsLinks::Time(std::chrono::seconds(second));
}

TEST(TlsLinks, TriesTlsAgainWhenThePlainConnectionEnds) {
  TlsLinks links;
  EXPECT_FALSE(links.needs_plain("a"));
  links.on_tls_failure("a", "why", at_second(1));
  EXPECT_TRUE(links.needs_plain("a"));
  links.on_plain_failure("a");
  EXPECT_FALSE(links.needs_plain("a"));
}

TEST(TlsLinks, ProbesUntilTlsWorksAndAgainAfterAReload) {
  TlsLinks links;
  EXPECT_TRUE(links.take_probe("a", at_second(1)));
  EXPECT_FALSE(links.take_probe("a", at_second(2)));
  EXPECT_TRUE(links.take_probe("a", at_second(3)));
  links.on_tls_success("a");
  EXPECT_FALSE(links.take_probe("a", at_second(9)));
  links.on_reload();
  EXPECT_TRUE(links.take_probe("a", at_second(9)));
}

TEST(TlsLinks, ReportsOnlyRepeatedAndRecentFailures) {
  TlsLinks links;
  links.on_tls_failure("a", "why", at_second(1));
  EXPECT_TRUE(links.lasting_failures(at_second(3)).empty());
  links.on_tls_failure("a", "why", at_second(3));
  EXPECT_EQ(links.lasting_failures(at_second(3)).at("a"), "why");
  EXPECT_TRUE(links.lasting_failures(at_second(60)).empty());
}

}  // namespace
}  // namespace warren::peers
