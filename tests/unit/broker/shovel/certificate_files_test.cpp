#include "broker/shovel/certificate_files.h"

#include <gtest/gtest.h>

namespace warren::shovel {
namespace {

Outcome<amqp_client::Uri> confined(const std::string& directory, const std::string& query) {
  return with_files_in(directory, amqp_client::parse_uri("amqps://h?" + query).value());
}

TEST(CertificateFiles, PathsAreResolvedInTheDirectory) {
  EXPECT_EQ(confined("/certs", "keyfile=a/../k").value().tls->keyfile, "/certs/k");
  EXPECT_EQ(confined("/certs/", "certfile=/certs/a/c").value().tls->certfile, "/certs/a/c");
  EXPECT_TRUE(confined("", "verify=verify_peer").has_value());
}

TEST(CertificateFiles, OtherFilesAreRefused) {
  for (const std::string key : {"cacertfile=", "certfile=", "keyfile="}) {
    EXPECT_FALSE(confined("", key + "/k").has_value());
    for (const char* path : {"/k", "../k", "/certs/../k", "/certs2/k", "%2E%2E/k", "..%00"})
      EXPECT_FALSE(confined("/certs", key + path).has_value()) << key << path;
  }
}

}  // namespace
}  // namespace warren::shovel
