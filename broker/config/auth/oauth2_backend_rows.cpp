// The settings auth_oauth2.*. Most exist twice: at the top level, and for each named resource
// server or provider.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "broker/config/auth/auth_rows.h"

namespace warren::config::tables {

namespace {

// "ALIAS", or "N.alias" and "N.scope".
std::string keep_scope_alias(ResourceServer& server, Text key, Text value) {
  const auto [index, field] = split_first_word(key);
  if (field == "alias") return keep_text(server.scope_aliases[index].alias, value);
  if (field == "scope") return keep_text(server.scope_aliases[index].scopes, value);
  server.scope_aliases[std::string(key)] = {std::string(key), std::string(value)};
  return {};
}

// Returns nothing if a resource server has no such key.
std::optional<std::string> keep_resource_key(ResourceServer& server, Text key, Text value) {
  if (key == "id" || key == "resource_server_id") return keep_text(server.id, value);
  if (key == "resource_server_type") return keep_text(server.type, value);
  if (key == "oauth_provider_id" || key == "default_oauth_provider")
    return keep_text(server.provider_id, value);
  if (key == "additional_scopes_key" || key == "extra_scopes_source")
    return keep_text(server.additional_scopes_key, value);
  if (key == "scope_prefix") return keep_text(server.scope_prefix.emplace(), value);
  if (key == "verify_aud") return keep(server.verify_aud.emplace(), parse_bool(value));
  if (key == "require_exp") return keep(server.require_exp.emplace(), parse_bool(value));
  const auto [group, name] = split_first_word(key);
  if (group == "scope_aliases") return keep_scope_alias(server, name, value);
  if (group != "preferred_username_claims") return std::nullopt;
  const auto number = parse_number(name);
  return number ? keep_text(server.username_claims[*number], value) : number.error();
}

std::string keep_token_algorithm(std::string& field, Text value) {
  constexpr Text known = "RS256|RS384|RS512|PS256|PS384|PS512|ES256|ES384|ES512|HS256|HS384|HS512";
  if (std::ranges::count(split(known, '|'), value) != 0) return keep_text(field, value);
  return fmt::format("'{}' is not allowed here: use one of {}", value, known);
}

std::string keep_provider_key(OauthProvider& provider, Text key, Text value) {
  if (key == "issuer") return keep_text(provider.issuer, value);
  if (key == "jwks_uri") return keep_text(provider.jwks_uri, value);
  if (key == "discovery_endpoint_path") return keep_text(provider.discovery_path, value);
  if (key == "authorization_endpoint") return keep_text(provider.authorization_endpoint, value);
  if (key == "token_endpoint") return keep_text(provider.token_endpoint, value);
  if (key == "end_session_endpoint") return keep_text(provider.end_session_endpoint, value);
  if (key == "default_key") return keep_text(provider.default_key, value);
  const auto [group, rest] = split_first_word(key);
  const std::string name(rest);
  if (group == "signing_keys") return keep_text(provider.signing_keys[name], value);
  if (group == "algorithms") return keep_token_algorithm(provider.algorithms[name], value);
  if (group == "discovery_endpoint_params")
    return keep_text(provider.discovery_params[name], value);
  if (group == "https") return keep_tls_option(provider.tls, name, value);
  return unsupported_auth_key();
}

std::string keep_oauth_key(OauthSettings& oauth, Text key, Text value) {
  const auto [group, rest] = split_first_word(key);
  const auto [name, field] = split_first_word(rest);
  if (group == "oauth_providers") return keep_provider_key(oauth.providers[name], field, value);
  if (group == "resource_servers")
    return keep_resource_key(oauth.resource_servers[name], field, value)
        .value_or(unsupported_auth_key());
  if (auto problem = keep_resource_key(oauth.resource_server, key, value)) return *problem;
  return keep_provider_key(oauth.provider, key, value);
}

Setting oauth2_row(const std::string& key, Text reason, Text default_text = "",
                   Unit unit = Unit::text) {
  return auth_row("auth_oauth2." + key, unit, default_text, reason,
                  [prefix = key.substr(0, key.find('$'))](Auth& a, Text part, Text value) {
                    return keep_oauth_key(a.oauth2, prefix + std::string(part), value);
                  });
}

Rows resource_server_rows() {
  return {
      oauth2_row("resource_server_id", "The audience that a token must have"),
      oauth2_row("verify_aud", "Whether a token's audience is checked", "true", Unit::flag),
      oauth2_row("require_exp", "Whether a token must have an expiry time", "true", Unit::flag),
      oauth2_row("scope_prefix",
                 "Scopes without this prefix are ignored. If unset, it is resource_server_id "
                 "followed by a dot"),
      oauth2_row(
          "additional_scopes_key",
          "Further claims that hold scopes, separated by spaces. A dot selects a nested claim"),
      oauth2_row("scope_aliases.$name",
                 "The scopes that the scope $name stands for, separated by spaces"),
      oauth2_row("scope_aliases.$n.$key",
                 "A scope alias whose name has characters that a setting's key cannot contain. "
                 "$key is alias or scope"),
      oauth2_row("resource_server_type",
                 "Entries of this type in a token's authorization_details claim grant permissions"),
      oauth2_row("preferred_username_claims.$n",
                 "A claim that holds the user name. These are tried before sub and client_id"),
      oauth2_row("resource_servers.$name.$key",
                 "A further audience. $key is id, oauth_provider_id, verify_aud, require_exp, "
                 "scope_prefix, additional_scopes_key or resource_server_type"),
      oauth2_row("resource_servers.$name.$key.$item",
                 "A further audience's scope_aliases or preferred_username_claims"),
      oauth2_row("resource_servers.$name.$key.$n.$item",
                 "A further audience's scope_aliases, with alias or scope as $item"),
  };
}

Rows token_provider_rows() {
  return {
      oauth2_row("issuer", "The provider's URL. Its keys are found by OpenID discovery"),
      oauth2_row("discovery_endpoint_path", "The path of the discovery document below the issuer",
                 ".well-known/openid-configuration"),
      oauth2_row("discovery_endpoint_params.$name", "A query parameter for the discovery document"),
      oauth2_row("jwks_uri", "The URL of the provider's keys. It replaces discovery"),
      oauth2_row("https.$name",
                 "TLS for requests to the provider. $name is cacertfile, verify, depth or sni"),
      oauth2_row("https.versions.$name", "An allowed TLS version for requests to the provider"),
      oauth2_row(
          "signing_keys.$name",
          "A file with the key whose id is $name: a public key or a certificate in PEM, or a JWK"),
      oauth2_row("default_key", "The id of the key that verifies tokens without a key id (kid)"),
      oauth2_row("algorithms.$name",
                 "An accepted signature algorithm, such as RS256. If none is set, every algorithm "
                 "for the key's type is accepted"),
      oauth2_row("authorization_endpoint", "The provider's sign-in URL, for the web UI"),
      oauth2_row("token_endpoint", "The provider's token URL, for the web UI"),
      oauth2_row("end_session_endpoint", "The provider's sign-out URL, for the web UI"),
      oauth2_row("oauth_providers.$name.$key",
                 "A further provider. $key is issuer, jwks_uri, discovery_endpoint_path, "
                 "default_key or one of the three endpoints"),
      oauth2_row(
          "oauth_providers.$name.$key.$item",
          "A further provider's https, signing_keys, algorithms or discovery_endpoint_params"),
      oauth2_row("default_oauth_provider",
                 "The name of the provider for audiences without an oauth_provider_id"),
      auth_row("warren.oauth2.verify_issuer", Unit::flag, "true",
               "Whether a token's iss claim must name the provider's issuer, if one is set",
               [](Auth& a, Text, Text value) {
                 return keep(a.oauth2.verify_issuer, parse_bool(value));
               }),
      auth_row(
          "warren.oauth2.key_lifetime_ms", Unit::milliseconds, "300000",
          "How long a provider's keys are used before they are downloaded again",
          [](Auth& a, Text, Text value) { return keep_duration(a.oauth2.key_lifetime, value); }),
  };
}

}  // namespace

Rows oauth2_backend_rows() {
  Rows all;
  for (const Rows& rows : {resource_server_rows(), token_provider_rows()})
    all.insert(all.end(), rows.begin(), rows.end());
  return all;
}

}  // namespace warren::config::tables
