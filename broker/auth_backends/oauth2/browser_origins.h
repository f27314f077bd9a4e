// BrowserOrigins: the origins that a browser contacts to sign in to the web UI, as far as only the
// providers' discovery documents name them. The UI's content policy must allow them. The documents
// are downloaded in the background, so no page waits for a provider. If a download fails, the
// previous origins stay in use. Any thread.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "broker/auth_backends/web_endpoint.h"
#include "broker/config/auth/oauth_clients.h"

namespace warren::auth_backends {

class BrowserOrigins : public std::enable_shared_from_this<BrowserOrigins> {
 public:
  explicit BrowserOrigins(const std::vector<config::OauthClient>& clients);

  // Starts the downloads that are due. Call it periodically.
  void check();
  // Each is safe to write into a content policy.
  std::set<std::string> origins() const;
  void stop() { pool_->stop(); }

 private:
  struct Provider {
    const config::OauthClient client;
    std::set<std::string> origins{};
    Deadline due_at{};
    bool has_failed = false;
  };

  void on_discovered(Provider& provider, Result<std::set<std::string>> origins);

  const std::shared_ptr<WorkerPool> pool_;
  mutable std::mutex mutex_;
  std::vector<Provider> providers_;  // of a fixed size
};

}  // namespace warren::auth_backends
