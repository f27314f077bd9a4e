#include "broker/migration/kafka/client/sasl_login.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace warren::migration {
namespace {

// The example of RFC 7677.
struct SaslLogin : testing::Test {
  Outcome<> log_in(const char* mechanism = "SCRAM-SHA-256", const char* user = "user") {
    sent.clear();
    return sasl_login(mechanism, {user, "pencil"}, "rOprNGfwEbeRWgbNEkqO", [&](std::string text) {
      sent.push_back(std::move(text));
      return sent.size() == 1 ? challenge : verdict;
    });
  }

  std::string nonces = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  std::string challenge = nonces + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
  std::string verdict = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";
  std::vector<std::string> sent;
};

TEST_F(SaslLogin, ScramSendsTheProofOfTheRfc) {
  EXPECT_TRUE(log_in());
  EXPECT_EQ(sent.back(), "c=biws," + nonces + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
}

TEST_F(SaslLogin, ScramEscapesTheNameAndChecksTheServersSignature) {
  EXPECT_FALSE(log_in("SCRAM-SHA-256", "a=b,c"));
  EXPECT_EQ(sent.front(), "n,,n=a=3Db=2Cc,r=rOprNGfwEbeRWgbNEkqO");
}

TEST_F(SaslLogin, AnInvalidChallengeGetsNoProof) {
  for (const std::string& text : {nonces + ",s=AAAA,i=1", nonces + ",s=!,i=4096", nonces,
                                  std::string("r=other,s=AAAA,i=4096")}) {
    challenge = text;
    EXPECT_FALSE(log_in());
    EXPECT_EQ(sent.size(), 1u);
  }
}

TEST_F(SaslLogin, OnlyAnEmptyAnswerAcceptsAToken) {
  EXPECT_FALSE(log_in("OAUTHBEARER"));
  challenge.clear();
  EXPECT_TRUE(log_in("OAUTHBEARER"));
  EXPECT_EQ(sent.front(), "n,,\1auth=Bearer pencil\1\1");
}

}  // namespace
}  // namespace warren::migration
