#include "broker/auth/sealed_text.h"

#include <gtest/gtest.h>

#include "broker/auth/password.h"

namespace warren::auth {
namespace {

TEST(SealedText, OnlyItsOwnKeyOpensIt) {
  const SealedText sealed = seal("password");
  EXPECT_EQ(unseal(sealed), "password");
  EXPECT_FALSE(base64_decode(sealed.ciphertext)->contains("password"));
  EXPECT_FALSE(unseal({seal("password").key, sealed.ciphertext}));
  EXPECT_FALSE(unseal({"", sealed.ciphertext}));
}

TEST(SealedText, AChangedCiphertextIsRefused) {
  const SealedText sealed = seal("password");
  std::string bytes = *base64_decode(sealed.ciphertext);
  bytes.back() ^= 1;
  EXPECT_FALSE(unseal({sealed.key, base64_encode(bytes)}));
  EXPECT_FALSE(unseal({sealed.key, ""}));
}

}  // namespace
}  // namespace warren::auth
