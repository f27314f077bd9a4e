#include "broker/tls/algorithms.h"

#include <gtest/gtest.h>

namespace warren::tls {
namespace {

TEST(Algorithms, ErlangsCipherNamesAreAccepted) {
  for (const char* name : {"ECDHE-RSA-AES256-GCM-SHA384", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
                           "ecdhe_rsa.aes_256_gcm.aead.sha384"})
    EXPECT_EQ(cipher_named(name), "ECDHE-RSA-AES256-GCM-SHA384") << name;
  EXPECT_EQ(cipher_named("rsa:aes_128_cbc:sha"), "AES128-SHA");
  EXPECT_EQ(cipher_named("any.aes_128_gcm.aead.sha256"), "TLS_AES_128_GCM_SHA256");
}

TEST(Algorithms, InsecureCiphersAreUnknown) {
  for (const char* name : {"", "ALL", "NULL-SHA", "ADH-AES256-SHA", "RC4-SHA", "DES-CBC3-SHA"})
    EXPECT_EQ(cipher_named(name), "") << name;
}

}  // namespace
}  // namespace warren::tls
