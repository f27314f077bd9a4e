#include "broker/config/auth/auth_checks.h"

#include <fmt/format.h>

#include "broker/base/pattern.h"

namespace warren::config {

namespace {

constexpr std::uint64_t default_min_password_length = 5;  // RabbitMQ's

bool has_backend(const BackendPair& pair, BackendKind kind) {
  return pair.authn == kind || pair.authz == kind;
}

class AuthChecker {
 public:
  explicit AuthChecker(Report& report) : report_(report) {}

  void need(bool good, const std::string& problem) {
    if (!good) report_.problems.push_back(problem);
  }

  void check_ldap(const LdapSettings& ldap) {
    need(!ldap.servers.empty(), "the LDAP back end has no server: set auth_ldap.servers.1");
    need(!ldap.use_ssl || !ldap.use_starttls,
         "auth_ldap.use_ssl and auth_ldap.use_starttls are both true: choose one");
    need(ldap.dn_lookup_attribute.empty() || !ldap.dn_lookup_base.empty(),
         "auth_ldap.dn_lookup_attribute needs auth_ldap.dn_lookup_base");
    const std::string queries =
        ldap.vhost_query + ldap.resource_query + ldap.topic_query + ldap.tag_queries;
    need(!queries.contains("in_group_nested") || !ldap.group_lookup_base.empty() ||
             !ldap.dn_lookup_base.empty(),
         "an in_group_nested query needs auth_ldap.group_lookup_base");
    check_bind("auth_ldap.dn_lookup_bind", ldap.dn_lookup_bind);
    check_bind("auth_ldap.other_bind", ldap.other_bind);
  }

  void check_oauth(const OauthSettings& oauth) {
    const ResourceServer& common = oauth.resource_server;
    need(!common.id.empty() || !oauth.resource_servers.empty(),
         "the OAuth 2 back end has no audience: set auth_oauth2.resource_server_id");
    if (!common.id.empty()) check_provider(oauth, common.provider_id);
    check_aliases(common);
    for (const auto& [name, server] : oauth.resource_servers) {
      check_provider(oauth, server.provider_id.empty() ? common.provider_id : server.provider_id);
      check_aliases(server);
    }
  }

 private:
  // Many servers treat a bind without a password as an anonymous one.
  void check_bind(std::string_view key, const LdapBind& bind) {
    need(bind.kind != LdapBind::Kind::account || (!bind.dn.empty() && !bind.password.empty()),
         fmt::format("{0}.user_dn and {0}.password must both be set", key));
  }

  void check_provider(const OauthSettings& oauth, const std::string& id) {
    const auto has_keys = [](const OauthProvider& one) {
      return !one.issuer.empty() || !one.jwks_uri.empty() || !one.signing_keys.empty();
    };
    need(id.empty() ? has_keys(oauth.provider)
                    : oauth.providers.contains(id) && has_keys(oauth.providers.at(id)),
         fmt::format("no token could be verified: set {0}.issuer, {0}.jwks_uri or {0}.signing_keys",
                     id.empty() ? "auth_oauth2" : "auth_oauth2.oauth_providers." + id));
  }

  void check_aliases(const ResourceServer& server) {
    for (const auto& [name, alias] : server.scope_aliases)
      need(!alias.alias.empty() && !alias.scopes.empty(),
           fmt::format("scope_aliases.{0}.alias and scope_aliases.{0}.scope must both be set",
                       name));
  }

  Report& report_;
};

}  // namespace

bool uses_backend(const AuthSettings& settings, BackendKind kind) {
  const bool is_cached = has_backend(settings.cache.backend, kind);
  for (const BackendList* list : {&settings.backends, &settings.http_backends})
    for (const auto& [number, pair] : *list)
      if (has_backend(pair, kind) || (is_cached && has_backend(pair, BackendKind::cache)))
        return true;
  return kind == BackendKind::internal && settings.backends.empty();
}

void check_auth_settings(const AuthSettings& settings, Report& report) {
  AuthChecker checker(report);
  if (uses_backend(settings, BackendKind::ldap)) checker.check_ldap(settings.ldap);
  if (uses_backend(settings, BackendKind::oauth2)) checker.check_oauth(settings.oauth2);
  const HttpAuthSettings& http = settings.http;
  if (uses_backend(settings, BackendKind::http))
    checker.need(!http.user_url.empty(), "the HTTP back end has no URL: set auth_http.user_path");
  checker.need(!has_backend(settings.cache.backend, BackendKind::cache),
               "auth_cache.cached_backend names the cache itself: name ldap or http");
  const PasswordRules& rules = settings.password_rules;
  checker.need(!rules.validator.ends_with("_regexp") || !rules.regexp.empty(),
               "this credential_validator.validation_backend needs credential_validator.regexp");
}

std::string password_problem(const PasswordRules& rules, std::string_view password) {
  if (rules.validator.ends_with("_accept_everything")) return {};
  const std::uint64_t least = rules.min_length.value_or(
      rules.validator.ends_with("_length") ? default_min_password_length : 0);
  if (password.size() < least) return fmt::format("minimum required password length is {}", least);
  if (!rules.regexp.empty() && !Pattern::compile_or_nothing(rules.regexp).found_in(password))
    return "the password does not match credential_validator.regexp";
  return {};
}

}  // namespace warren::config
