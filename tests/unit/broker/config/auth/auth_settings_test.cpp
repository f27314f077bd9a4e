#include <gmock/gmock.h>

#include "broker/config/auth/auth_checks.h"
#include "broker/config/auth/ldap_query.h"
#include "broker/config/load.h"

namespace warren::config {
namespace {

Reading read_auth_file(const std::string& text) {
  return read_settings({.files = {{"rabbitmq.conf", text}}});
}

TEST(AuthSettings, UnsupportedOrIncompleteOnesStopTheStart) {
  const std::string ldap = "auth_backends.1 = ldap\nauth_ldap.servers.1 = a\n";
  const std::string oauth = "auth_backends.1 = oauth2\nauth_oauth2.resource_server_id = a\n";
  for (const auto& [text, reason] : std::vector<std::pair<std::string, std::string>>{
           {"auth_backends.1 = internal_loopback", "has no back end"},
           {"auth_backends.1.both = ldap", "could grant access"},
           {"auth_backends.1.authz = ldap", "has no server"},
           {"auth_backends.1 = cache\nauth_cache.cached_backend = http", "has no URL"},
           {"auth_cache.cached_backend = cache", "the cache itself"},
           {"auth_backends.1 = oauth2", "has no audience"},
           {oauth, "set auth_oauth2.issuer"},
           {oauth + "auth_oauth2.default_oauth_provider = b", "oauth_providers.b.issuer"},
           {oauth + "auth_oauth2.scope_aliases.1.alias = b", "must both be set"},
           {"auth_oauth2.algorithms.1 = none", "not allowed"},
           {"auth_oauth2.https.crl_check = true", "could grant access"},
           {"auth_oauth2.resource_servers.a.unknown = 1", "could grant access"},
           {"auth_http.ssl_options.versions.1 = sslv3", "not allowed"},
           {"auth_ldap.ssl_options.depth = 256", "out of bounds"},
           {"auth_ldap.servers.1 = ldaps://a", "not a URL"},
           {"auth_ldap.timeout = 0", "out of bounds"},
           {"auth_ldap.queries.tags = '''\n[]", "never closed"},
           {ldap + "auth_ldap.other_bind.user_dn = cn=a", "must both be set"},
           {ldap + "auth_ldap.dn_lookup_attribute = uid", "needs auth_ldap.dn_lookup_base"},
           {ldap + "auth_ldap.use_ssl = true\nauth_ldap.use_starttls = true", "choose one"},
           {"credential_validator.validation_backend = own_module", "not allowed"},
           {"credential_validator.regexp = (", "credential_validator.regexp"},
           {"[{rabbitmq_auth_backend_ldap, [{new_query, {constant, false}}]}].", "is refused"},
           {"[{rabbitmq_auth_backend_ldap, [{vhost_access_query, []}]}].", "not supported"},
           {"[{rabbit, [{auth_backends, [{ldap, [internal, http]}]}]}].", "has no back end"}})
    EXPECT_THAT(read_auth_file(text).problems(), testing::HasSubstr(reason)) << text;
}

TEST(AuthSettings, AdvancedConfigIsTranslated) {
  const Reading reading = read_auth_file(R"([
      {rabbit, [{auth_backends, [{rabbit_auth_backend_ldap, rabbit_auth_backend_internal}]},
                {credential_validator, [
                  {validation_backend, rabbit_credential_validator_min_password_length}]}]},
      {rabbitmq_auth_backend_ldap, [{servers, ["a", "b"]}, {other_bind, {"cn=w", "hush"}},
                                    {timeout, infinity}, {ssl_options, [{verify, verify_none}]}]},
      {rabbitmq_auth_backend_oauth2, [
        {key_config, [{jwks_url, <<"https://a/keys">>}]},
        {resource_servers, #{<<"mq">> => [{scope_aliases, #{<<"a.b">> => ["x", "y"]}}]}}]}].)");
  ASSERT_EQ(reading.problems(), "");
  const AuthSettings& auth = reading.settings.auth;
  EXPECT_EQ(auth.backends.at(1).authn, BackendKind::ldap);
  EXPECT_EQ(auth.backends.at(1).authz, BackendKind::internal);
  EXPECT_EQ(auth.ldap.servers.size(), 2u);
  EXPECT_EQ(auth.ldap.other_bind.password, "hush");
  EXPECT_EQ(auth.shown.at("auth_ldap.other_bind.password"), "********");
  EXPECT_FALSE(auth.ldap.tls.verify_peer);
  EXPECT_EQ(auth.oauth2.provider.jwks_uri, "https://a/keys");
  EXPECT_EQ(auth.oauth2.resource_servers.at("mq").scope_aliases.at("1").scopes, "x y");
  EXPECT_NE(password_problem(auth.password_rules, "1234"), "");
  EXPECT_EQ(password_problem(auth.password_rules, "12345"), "");
}

TEST(AuthSettings, AnLdapQueryIsUnderstoodWhollyOrRefused) {
  EXPECT_TRUE(parse_ldap_query(R"({'or', [{match, "${name}", "^a"}]}.)"));
  for (const char* text :
       {"", "{}", "true", "{constant, yes}", "{constant, true} x", "{'not', \"a\"}",
        "{'and', {constant, true}}", "{'or', [{constant, true}, {new}]}", "{in_group, a}",
        R"({in_group, "cn=${user}"})", R"({exists, "cn=${name"})", R"({match, "a", "("})",
        R"({in_group_nested, "a", "b", base})", R"({equals, "a", {constant, true}})",
        "{for, [{colour, red, {constant, true}}]}"})
    EXPECT_FALSE(parse_ldap_query(text)) << text;
  EXPECT_FALSE(parse_ldap_tag_queries("[administrator]"));
}

}  // namespace
}  // namespace warren::config
