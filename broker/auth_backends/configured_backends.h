// Builds the back ends that the settings name. It reads their key files, but contacts no server,
// so a node also starts while a directory or a provider is unreachable. Main thread.
#pragma once

#include <memory>
#include <vector>

#include "broker/auth/chain.h"
#include "broker/auth_backends/oauth2/browser_origins.h"
#include "broker/auth_backends/oauth2/token_relay.h"
#include "broker/auth_backends/server_status.h"
#include "broker/config/settings.h"

namespace warren::auth_backends {

struct LoginChains {
  auth::Chain clients, http_api;
  ServerStatuses servers;
  std::shared_ptr<BrowserOrigins> browser_origins;
  TokenRelay token_relay;

  void stop() const;
  void clear_cache() const;
};

struct NodeBackends {
  std::shared_ptr<auth::Backend> local;  // always first, and exempt from the limit on failed logins
  std::shared_ptr<auth::Backend> internal;
  std::vector<std::shared_ptr<auth::Backend>> extra;  // always last
  std::shared_ptr<auth::Backend> startup{};           // see auth::StartupBackend; may be null
};

// An error names the setting.
Result<LoginChains> make_login_chains(const config::Settings& node_settings,
                                      const NodeBackends& own);

}  // namespace warren::auth_backends
