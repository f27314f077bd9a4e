#include "broker/auth/scram/scram_exchange.h"

#include <gtest/gtest.h>

#include <string>

#include "broker/auth/password.h"

namespace warren::auth {
namespace {

std::string name_in(const std::string& client_first) {
  const auto exchange = ScramExchange::begin(ScramHash::sha256, client_first);
  return exchange ? exchange->name() : "refused";
}

TEST(ScramExchange, ReproducesTheExampleOfRfc7677) {
  const std::string client = "rOprNGfwEbeRWgbNEkqO", server = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const std::string salt = "W22ZaJ0SNY7soEsUEjb6gQ==";
  const auto keys = ScramKeys::derive(ScramHash::sha256, "pencil", base64_decode(salt).value());
  auto exchange = ScramExchange::begin(ScramHash::sha256, "n,,n=user,r=" + client).value();
  EXPECT_EQ(exchange.server_first(keys, server), "r=" + client + server + ",s=" + salt + ",i=4096");
  const std::string last =
      "c=biws,r=" + client + server + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
  ScramProof proof = exchange.read_proof(last).value();
  EXPECT_TRUE(keys.accepts(proof));
  EXPECT_EQ(exchange.server_final(proof), "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  proof.client_proof.clear();
  EXPECT_FALSE(keys.accepts(proof));
  EXPECT_FALSE(ScramKeys::decoy("user", 1).accepts(proof));
}

TEST(ScramExchange, ReadsEscapesAndOptionalFields) {
  EXPECT_EQ(name_in("n,,n=a=2Cb=3D2C,r=c"), "a,b=2C");
  EXPECT_EQ(name_in("y,a=u,n=u,r=c,extension=1"), "u");
}

TEST(ScramExchange, RefusesAMalformedOrUnsupportedFirstMessage) {
  for (const char* message :
       {"", "n", "n,,", "n,,n=u", "n,,n=,r=c", "n,,n=u,r=", "n,,n=u=,r=c", "n,,n=u=2,r=c",
        "n,a=other,n=u,r=c", "p=tls-unique,,n=u,r=c", "n,,m=x,n=u,r=c"})
    EXPECT_EQ(name_in(message), "refused") << message;
  EXPECT_EQ(name_in("n,,n=u,r=" + std::string(ScramExchange::max_message_bytes, 'c')), "refused");
}

TEST(ScramExchange, TheLastMessageMayRepeatOnlyTheClientsNonce) {
  auto exchange = ScramExchange::begin(ScramHash::sha512, "n,,n=u,r=c").value();
  exchange.server_first(ScramKeys::decoy("u", 1), "s");
  for (const char* message : {"c=biws,r=cs,p=AAAA", "c=biws,r=ccs,x=1,p=AAAA"})
    EXPECT_TRUE(exchange.read_proof(message)) << message;
  for (const char* message : {"", ",p=", "c=biws,r=xcs,p=AAAA", "c=biws,r=c,p=AAAA", "r=cs,p=AAAA",
                              "c=biws,r=cs", "c=biws,r=cs,p=?"})
    EXPECT_FALSE(exchange.read_proof(message)) << message;
}

}  // namespace
}  // namespace warren::auth
