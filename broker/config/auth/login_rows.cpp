// The settings of the order of back ends, their cache, certificate logins and passwords.
#include <fmt/format.h>

#include "broker/base/pattern.h"
#include "broker/config/auth/auth_rows.h"

namespace warren::config::tables {

namespace {

Parsed<BackendKind> parse_backend_kind(Text value) {
  constexpr std::pair<Text, BackendKind> kinds[] = {
      {"internal", BackendKind::internal}, {"ldap", BackendKind::ldap},
      {"http", BackendKind::http},         {"oauth2", BackendKind::oauth2},
      {"oauth", BackendKind::oauth2},      {"cache", BackendKind::cache}};
  for (const auto& [name, kind] : kinds)
    if (lower(value) == name || lower(value) == fmt::format("rabbit_auth_backend_{}", name))
      return kind;
  return std::unexpected(fmt::format(
      "Warren has no back end '{}': use one of internal, ldap, http, oauth2 or cache", value));
}

std::string keep_backend(BackendPair& pair, Text role, Text value) {
  if (!role.empty() && role != "authn" && role != "authz") return unsupported_auth_key();
  const Parsed<BackendKind> kind = parse_backend_kind(value);
  if (!kind) return kind.error();
  (role == "authz" ? pair.authz : pair.authn) = *kind;
  return {};
}

AssignAuth backend_into(BackendList Auth::* list) {
  return [list](Auth& a, Text part, Text value) {
    const auto [position, role] = split_first_word(part);
    const auto number = parse_number(position);
    return number ? keep_backend((a.*list)[*number], role, value) : number.error();
  };
}

std::string assign_cached_backend(Auth& a, Text role, Text value) {
  return keep_backend(a.cache.backend, role, value);
}

std::string assign_password_regexp(Auth& a, Text, Text value) {
  const Result<Pattern> pattern = Pattern::compile(value);
  return pattern ? keep_text(a.password_rules.regexp, value) : pattern.error().text;
}

Rows backend_order_rows() {
  return {
      auth_row("auth_backends.$n", Unit::text, "internal",
               "A source of users: internal, ldap, http, oauth2 or cache. They are tried in the "
               "order of $n",
               backend_into(&Auth::backends)),
      auth_row("auth_backends.$n.$key", Unit::text, "",
               "The back end that checks the password ($key is authn), or that grants the "
               "permissions ($key is authz)",
               backend_into(&Auth::backends)),
      auth_row("http_dispatch.auth_backends.$n", Unit::text, "",
               "If it is set, the HTTP API uses these back ends instead of auth_backends",
               backend_into(&Auth::http_backends)),
      auth_row("http_dispatch.auth_backends.$n.$key", Unit::text, "",
               "Separate back ends of the HTTP API, with authn or authz as $key",
               backend_into(&Auth::http_backends)),
      auth_row("auth_cache.cached_backend", Unit::text, "internal",
               "The back end whose answers are cached", assign_cached_backend),
      auth_row("auth_cache.cached_backend.$name", Unit::text, "",
               "Separate cached back ends, with authn or authz as $name", assign_cached_backend),
      auth_row("auth_cache.cache_ttl", Unit::milliseconds, "15000", "How long an answer is cached",
               [](Auth& a, Text, Text value) { return keep_duration(a.cache.ttl, value, 0); }),
      auth_row("auth_cache.cache_refusals", Unit::flag, "false", "Whether refusals are cached too",
               [](Auth& a, Text, Text value) {
                 return keep(a.cache.cache_refusals, parse_bool(value));
               }),
  };
}

Rows permission_cache_rows() {
  return {
      auth_row("warren.permission_cache.ttl_ms", Unit::milliseconds, "60000",
               "How long a connection uses a permission that the LDAP or HTTP back end has "
               "granted. At least 1000",
               [](Auth& a, Text, Text value) {
                 return keep_duration(a.permission_cache.ttl, value, 1000);
               }),
      auth_row("warren.permission_cache.outage_grace_ms", Unit::milliseconds, "300000",
               "How long a connection keeps such a permission while the back end is unavailable. "
               "With 0, it ends with its TTL",
               [](Auth& a, Text, Text value) {
                 return keep_duration(a.permission_cache.outage_grace, value, 0);
               }),
  };
}

Rows certificate_login_rows() {
  return {
      auth_row("ssl_cert_login_from", Unit::text, "distinguished_name",
               "The part of a client's certificate that is its user name with EXTERNAL: "
               "distinguished_name, common_name or subject_alternative_name",
               [](Auth& a, Text, Text value) {
                 return keep_choice(a.certificate_login.from, value,
                                    "distinguished_name|common_name|"
                                    "subject_alternative_name|subject_alt_name");
               }),
      auth_row("ssl_cert_login_san_type", Unit::text, "dns",
               "The type of the subject alternative name that is the user name: dns, ip, email, "
               "uri or other_name",
               [](Auth& a, Text, Text value) {
                 return keep_choice(a.certificate_login.san_type, value,
                                    "dns|ip|email|uri|other_name");
               }),
      auth_row("ssl_cert_login_san_index", Unit::none, "0",
               "Which subject alternative name of that type is the user name, counted from 0",
               [](Auth& a, Text, Text value) {
                 return keep(a.certificate_login.san_index, parse_number(value));
               }),
  };
}

Rows password_rule_rows() {
  return {
      auth_row("credential_validator.validation_backend", Unit::text, "",
               "The name of one of RabbitMQ's three validators. credential_validator.min_length "
               "and credential_validator.regexp also apply if it is unset",
               [](Auth& a, Text, Text value) {
                 return keep_choice(a.password_rules.validator, value,
                                    "rabbit_credential_validator_accept_everything|"
                                    "rabbit_credential_validator_min_password_length|"
                                    "rabbit_credential_validator_password_regexp");
               }),
      auth_row("credential_validator.min_length", Unit::none, "",
               "The minimum length of a new password, in bytes",
               [](Auth& a, Text, Text value) {
                 return keep(a.password_rules.min_length.emplace(), parse_number(value));
               }),
      auth_row("credential_validator.regexp", Unit::text, "",
               "A regular expression that a new password must match", assign_password_regexp),
      auth_row("warren.login_limit.failures", Unit::none, "10",
               "How many wrong passwords one address may try for one user within the window, up to "
               "100. 0 removes the limit",
               [](Auth& a, Text, Text value) {
                 return keep_count(a.login_limit.failures, value, 0, 100);
               }),
      auth_row(
          "warren.login_limit.window_ms", Unit::milliseconds, "10000",
          "How long a failed login counts towards the limit",
          [](Auth& a, Text, Text value) { return keep_duration(a.login_limit.window, value); }),
  };
}

}  // namespace

Rows login_rows() {
  Rows all;
  for (const Rows& rows : {backend_order_rows(), permission_cache_rows(), certificate_login_rows(),
                           password_rule_rows()})
    all.insert(all.end(), rows.begin(), rows.end());
  return all;
}

}  // namespace warren::config::tables
