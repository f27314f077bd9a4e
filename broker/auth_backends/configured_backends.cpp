#include "broker/auth_backends/configured_backends.h"

#include <map>
#include <utility>

#include "broker/auth_backends/caching_backend.h"
#include "broker/auth_backends/certificate_login.h"
#include "broker/auth_backends/http_backend.h"
#include "broker/auth_backends/ldap/ldap_backend.h"
#include "broker/auth_backends/limited_backend.h"
#include "broker/auth_backends/oauth2/oauth_backend.h"
#include "broker/auth_backends/refusal_memory.h"
#include "broker/auth_backends/split_backend.h"
#include "broker/auth_backends/stall_guard.h"
#include "broker/config/auth/auth_checks.h"

namespace warren::auth_backends {

namespace {

using config::BackendKind;
using BackendsByKind = std::map<BackendKind, std::shared_ptr<auth::Backend>>;

std::shared_ptr<auth::Backend> backend_for(const config::BackendPair& pair,
                                           const BackendsByKind& backends) {
  const BackendKind authn = pair.authn.value_or(pair.authz.value_or(BackendKind::internal));
  const BackendKind authz = pair.authz.value_or(authn);
  if (authn == authz) return backends.at(authn);
  return make_split_backend({.authn = backends.at(authn), .authz = backends.at(authz)});
}

// The catalog and tokens need no server, so a cache would only make their answers outdated.
std::shared_ptr<auth::Backend> cache_for(const config::AuthCacheSettings& settings,
                                         BackendsByKind backends) {
  for (auto& [kind, backend] : backends)
    if (kind == BackendKind::ldap || kind == BackendKind::http)
      backend = make_caching_backend(backend, settings);
  return backend_for(settings.backend, backends);
}

Result<std::shared_ptr<auth::Backend>> make_external(BackendKind kind,
                                                     const config::AuthSettings& settings,
                                                     ServerStatuses& servers) {
  if (kind == BackendKind::oauth2) return make_oauth_backend(settings.oauth2, servers);
  const auto backend = kind == BackendKind::ldap ? make_ldap_backend(settings.ldap, servers)
                                                 : make_http_backend(settings.http, servers);
  if (!backend) return std::unexpected(backend.error());
  return make_refusal_memory(*backend);
}

}  // namespace

void LoginChains::stop() const {
  clients.stop();
  http_api.stop();
  browser_origins->stop();
  token_relay.stop();
}

void LoginChains::clear_cache() const {
  clients.clear_cache();
  http_api.clear_cache();
}

Result<LoginChains> make_login_chains(const config::Settings& node_settings,
                                      const NodeBackends& own) {
  const config::AuthSettings& settings = node_settings.auth;
  ServerStatuses servers;
  BackendsByKind backends{{BackendKind::internal, own.internal}};
  for (const BackendKind kind : {BackendKind::ldap, BackendKind::http, BackendKind::oauth2}) {
    if (!config::uses_backend(settings, kind)) continue;
    const auto backend = make_external(kind, settings, servers);
    if (!backend) return std::unexpected(backend.error());
    backends.emplace(kind, *backend);
  }
  if (config::uses_backend(settings, BackendKind::cache))
    backends.emplace(BackendKind::cache, cache_for(settings.cache, backends));
  const auto combine = [&](const config::BackendList& list) {
    std::vector<std::shared_ptr<auth::Backend>> ordered;
    for (const auto& [number, pair] : list)
      ordered.push_back(backend_for(pair, backends));
    if (ordered.empty()) ordered.push_back(backends.at(BackendKind::internal));
    ordered.insert(ordered.end(), own.extra.begin(), own.extra.end());
    for (std::size_t index = 0; index + 1 < ordered.size(); ++index)
      if (ordered[index] != own.internal) ordered[index] = make_stall_guard(ordered[index]);
    if (own.startup) ordered.insert(ordered.begin(), own.startup);
    const auto limited = make_limited_backend(std::move(ordered), settings.login_limit);
    return auth::Chain({own.local, make_spelling_fallback(limited)}, node_settings.loopback_users);
  };
  const auth::Chain clients = combine(settings.backends);
  return LoginChains{
      clients, settings.http_backends.empty() ? clients : combine(settings.http_backends),
      std::move(servers), std::make_shared<BrowserOrigins>(config::oauth_clients(node_settings))};
}

}  // namespace warren::auth_backends
