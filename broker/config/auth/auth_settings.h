// AuthSettings: how clients log in, and which back ends are asked. Plain values: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"

namespace warren::config {

enum class BackendKind : std::uint8_t { internal, ldap, http, oauth2, cache };

// If only one of the two is set, that back end does both.
struct BackendPair {
  std::optional<BackendKind> authn, authz;
};
using BackendList = std::map<std::uint64_t, BackendPair>;

// TLS on the connections to a back end's server.
struct BackendTls {
  std::string cacertfile, certfile, keyfile, password, server_name;
  bool verify_peer = true;
  bool verify_host_name = true;
  std::uint64_t depth = 10;                     // the most intermediate CAs
  std::map<std::string, std::string> versions;  // by the key's last word; empty: the defaults
};

struct OauthProvider {
  std::string issuer, jwks_uri;
  std::string discovery_path = ".well-known/openid-configuration";
  std::map<std::string, std::string> discovery_params;
  std::string authorization_endpoint, token_endpoint, end_session_endpoint;  // for the web UI
  std::map<std::string, std::string> signing_keys;  // by key id: PEM, a JWK, or a file with either
  std::string default_key;
  std::map<std::string, std::string> algorithms;  // by the key's last word; empty: all
  BackendTls tls;
};

struct ScopeAlias {
  std::string alias, scopes;  // the scopes are separated by spaces
};

// Unset fields of a named resource server are taken from OauthSettings::resource_server.
struct ResourceServer {
  std::string id, type, provider_id, additional_scopes_key;
  std::optional<std::string> scope_prefix;  // unset: the id and a dot
  std::map<std::uint64_t, std::string> username_claims;
  std::map<std::string, ScopeAlias> scope_aliases;
  std::optional<bool> verify_aud, require_exp;  // unset: true
};

struct OauthSettings {
  ResourceServer resource_server;  // auth_oauth2.resource_server_id and so on
  OauthProvider provider;          // auth_oauth2.issuer and so on
  std::map<std::string, ResourceServer> resource_servers;
  std::map<std::string, OauthProvider> providers;
  bool verify_issuer = true;
  Milliseconds key_lifetime{300000};
};

struct LdapBind {
  enum class Kind : std::uint8_t { as_user, anonymous, account };
  Kind kind = Kind::as_user;
  std::string dn, password;  // of the account
};

struct LdapSettings {
  std::map<std::string, std::string> servers;  // by the key's last word
  std::uint16_t port = 389;
  bool use_ssl = false, use_starttls = false;
  BackendTls tls;
  Milliseconds timeout{5000}, idle_timeout{60000};
  std::uint64_t pool_size = 16;
  std::string user_dn_pattern = "${username}", user_bind_pattern;
  std::string dn_lookup_attribute, dn_lookup_base, group_lookup_base;
  LdapBind dn_lookup_bind, other_bind;
  // Erlang terms that ldap_query.h has accepted.
  std::string vhost_query = "{constant, true}", resource_query = "{constant, true}";
  std::string topic_query = "{constant, true}", tag_queries = "[]";
};

struct HttpAuthSettings {
  std::string method = "get";
  std::string user_url, vhost_url, resource_url, topic_url;
  Milliseconds timeout{5000};
  BackendTls tls;
};

struct AuthCacheSettings {
  BackendPair backend;
  Milliseconds ttl{15000};
  bool cache_refusals = false;
};

struct CertificateLogin {
  std::string from = "distinguished_name";
  std::string san_type = "dns";
  std::uint64_t san_index = 0;
};

// Client certificates that are accepted without a CA, on the listeners that use ssl_options.
struct TrustStoreSettings {
  bool enabled = false;
  std::map<std::string, std::string> providers;  // "file" or "http", by the key's last word
  std::string directory, url;                    // after load, empty unless its provider is used
  BackendTls tls;
  std::uint64_t refresh_interval_s = 30;  // 0: only on request
  Milliseconds timeout{20000};
};

struct PasswordRules {
  std::string validator;  // the name of RabbitMQ's module
  std::optional<std::uint64_t> min_length;
  std::string regexp;
};

struct LoginLimit {
  std::uint64_t failures = 10;  // 0: no limit
  Milliseconds window{10000};
};

// For how long a connection relies on a permission that a server has granted.
struct PermissionCacheSettings {
  Milliseconds ttl{60000};
  Milliseconds outage_grace{300000};
};

struct AuthSettings {
  BackendList backends;       // empty: internal
  BackendList http_backends;  // of the HTTP API; empty: the same as `backends`
  OauthSettings oauth2;
  LdapSettings ldap;
  HttpAuthSettings http;
  AuthCacheSettings cache;
  PermissionCacheSettings permission_cache;
  CertificateLogin certificate_login;
  TrustStoreSettings trust_store;
  PasswordRules password_rules;
  LoginLimit login_limit;
  std::map<std::string, std::string> shown;  // the keys that were set, with secrets hidden
};

}  // namespace warren::config
