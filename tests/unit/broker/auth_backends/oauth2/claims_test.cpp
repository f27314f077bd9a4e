#include "broker/auth_backends/oauth2/claims.h"

#include <gmock/gmock.h>

#include "broker/json/fields.h"

namespace warren::auth_backends {

namespace {

class TokenClaims : public testing::Test {
 protected:
  Result<auth::Identity> user(const std::string& members) const {
    return identity_from_claims(json_util::parsed("{" + members + "}"), server_, 1000);
  }
  bool reads(const std::string& members, std::string_view name,
             auth::Resource resource = auth::Resource::queue) const {
    return *user(members).value().authorizer->check_now(
        {"shop", resource, auth::Access::read, name, "key"});
  }

  config::ResourceServer server_{.id = "mq", .require_exp = false};
};

TEST_F(TokenClaims, ScopesComeFromEveryPlaceThatRabbitmqReads) {
  server_.additional_scopes_key = "roles.list https://shop.example/roles";
  server_.scope_aliases["1"] = {"api://reader", "mq.tag:x mq.read:*/q"};
  server_.type = "broker";
  for (const char* members :
       {R"("scope": "openid mq.read:*/q")", R"("scope": [1, "mq.read:shop/q"])",
        R"("authorization": {"permissions": [{"scopes": ["mq.read:*/q"]}]})",
        R"("roles": {"list": {"mq": "read:*/q", "other": "read:*/*"}})",
        R"("https://shop.example/roles": ["api://reader"])",
        R"("authorization_details": [
             {"type": "broker", "actions": "read", "locations": "cluster:m*/queue:q"},
             {"type": "broker", "actions": "read", "locations": ["cluster:x", "vhost:shop"]},
             {"type": "other", "actions": "read", "locations": "cluster:mq"}])"}) {
    EXPECT_TRUE(reads(members, "q")) << members;
    EXPECT_FALSE(reads(members, "qq")) << members;
  }
}

TEST_F(TokenClaims, AMalformedOrForeignScopeGrantsNothing) {
  for (const std::string scope :
       {"read:*/*", "xmq.read:*/*", "mq.read:*", "mq.read:*/*/*/*", "mq.read:*/*%",
        "mq.read:*/*{absent}", "mq.read:*/*{", "mq.read:*/%2A", "mq.write:*/*", "mq.read:*/{sub}"})
    EXPECT_FALSE(reads(R"("sub": "*", "scope": ")" + scope + '"', "q")) << scope;
}

TEST_F(TokenClaims, ATopicNeedsAPatternForTheRoutingKey) {
  server_.scope_prefix = "";
  EXPECT_FALSE(reads(R"("scope": "read:*/*")", "x-shop", auth::Resource::topic));
  EXPECT_TRUE(reads(R"("scope": "read:*/x-{vhost}/k*")", "x-shop", auth::Resource::topic));
}

TEST_F(TokenClaims, TheFirstClaimThatExistsNamesTheUser) {
  server_.username_claims = {{1, "absent"}, {2, "email"}};
  EXPECT_EQ(user(R"("client_id": "c", "sub": "s", "email": "e")")->name, "e");
  EXPECT_EQ(user(R"("client_id": "c", "sub": "s")")->name, "s");
  EXPECT_EQ(user(R"("client_id": "c", "sub": "")")->name, "c");
}

TEST_F(TokenClaims, TheExpiryMustBeANumberInTheFuture) {
  EXPECT_EQ(user(R"("exp": 1.5)").value().expires_at_ms, 1500u);
  EXPECT_TRUE(user(R"("exp": 1e300, "nbf": 30)"));
  for (const char* members : {R"("exp": 1)", R"("exp": -5)", R"("exp": "9")", R"("nbf": 62)"})
    EXPECT_FALSE(user(members)) << members;
}

TEST_F(TokenClaims, TheNumberOfScopesIsBounded) {
  std::string scopes;
  for (int i = 0; i <= 2048; ++i)
    scopes += " mq." + std::to_string(i);
  EXPECT_FALSE(user(R"("scope": ")" + scopes + '"'));
}

}  // namespace

}  // namespace warren::auth_backends
