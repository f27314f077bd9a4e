// KeySource: one provider's signing keys, both the configured ones and those of its JWKS. The JWKS
// is downloaded when a token names an unknown key, and when it is old. Any client can cause that,
// so downloads are a second apart, and all logins that wait share one. If a download fails, the
// previous keys stay in use. Any thread. Source: OpenID Connect Discovery 1.0 §4, RFC 7517 §5.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "broker/auth_backends/oauth2/signing_key.h"
#include "broker/auth_backends/web_endpoint.h"

namespace warren::auth_backends {

class KeySource : public std::enable_shared_from_this<KeySource> {
 public:
  // `prefix` is that of the provider's settings, for errors.
  static Result<std::shared_ptr<KeySource>> make(const std::string& prefix,
                                                 const config::OauthProvider& provider,
                                                 Milliseconds lifetime);

  // Calls `done` once verify() has the best keys that can be had for this token, perhaps at once.
  void prepare(const Token& token, std::function<void()> done);
  Result<void> verify(const Token& token) const;
  // The discovery document's issuer counts too: a provider may have a public and an internal URL.
  Result<void> check_issuer(const Token& token) const;
  const std::shared_ptr<ServerStatus>& status() const { return status_; }
  void stop() { pool_->stop(); }

 private:
  struct Downloaded {
    std::multimap<std::string, Result<SigningKey>> keys;  // by id, which may be empty
    std::string issuer;
    std::string problem;  // of the latest download, whose failure has left the rest unchanged
    Deadline started_at = Deadline::min();
  };

  KeySource(config::OauthProvider provider, Milliseconds lifetime);
  const std::string& key_id_of(const Token& token) const;
  std::shared_ptr<const Downloaded> downloaded() const;
  Result<void> refresh(Deadline needed_at, Deadline deadline);
  Result<Downloaded> download(Deadline deadline) const;

  const config::OauthProvider provider_;
  const Milliseconds lifetime_;
  const std::shared_ptr<WorkerPool> pool_;
  const std::shared_ptr<ServerStatus> status_ = std::make_shared<ServerStatus>("oauth2");
  std::map<std::string, SigningKey> configured_;
  std::optional<WebEndpoint> endpoint_;  // of the JWKS if that is configured, or else of discovery
  mutable std::mutex mutex_;
  std::shared_ptr<const Downloaded> downloaded_ = std::make_shared<Downloaded>();
};

}  // namespace warren::auth_backends
