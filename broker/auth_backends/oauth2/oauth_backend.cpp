#include "broker/auth_backends/oauth2/oauth_backend.h"

#include <map>
#include <utility>
#include <vector>

#include "broker/auth_backends/oauth2/claims.h"
#include "broker/auth_backends/oauth2/key_source.h"
#include "broker/runtime/system_clock.h"

namespace warren::auth_backends {

namespace {

// A signature takes up to a few milliseconds, which is too long for a reactor.
constexpr std::size_t signature_threads = 2;
constexpr Milliseconds signature_timeout{5000};

struct Audience {
  config::ResourceServer server;
  std::shared_ptr<KeySource> keys;
  bool verify_issuer = true;

  Result<auth::Identity> log_in(const Token& token) const {
    Result<void> valid = keys->verify(token);
    if (valid && verify_issuer) valid = keys->check_issuer(token);
    if (!valid) return std::unexpected(valid.error());
    return identity_from_claims(token.claims, server, runtime::wall_ms_now());
  }
};
using Audiences = std::vector<std::shared_ptr<const Audience>>;

std::vector<config::ResourceServer> resource_servers_of(const config::OauthSettings& settings) {
  const config::ResourceServer& common = settings.resource_server;
  std::vector<config::ResourceServer> servers;
  bool has_common = common.id.empty();
  for (const auto& [name, given] : settings.resource_servers) {
    config::ResourceServer& server = servers.emplace_back(given);
    if (server.id.empty()) server.id = name;
    if (server.type.empty()) server.type = common.type;
    if (server.provider_id.empty()) server.provider_id = common.provider_id;
    if (server.additional_scopes_key.empty())
      server.additional_scopes_key = common.additional_scopes_key;
    if (server.username_claims.empty()) server.username_claims = common.username_claims;
    if (server.scope_aliases.empty()) server.scope_aliases = common.scope_aliases;
    if (!server.scope_prefix) server.scope_prefix = common.scope_prefix;
    if (!server.verify_aud) server.verify_aud = common.verify_aud;
    if (!server.require_exp) server.require_exp = common.require_exp;
    has_common |= server.id == common.id;
  }
  if (!has_common) servers.push_back(common);
  return servers;
}

class OauthBackend final : public auth::Backend {
 public:
  explicit OauthBackend(Audiences audiences) : audiences_(std::move(audiences)) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo&,
                    auth::LoginCallback done) override {
    const Result<Token> token = Token::parse(credentials.password);
    if (!token) return done(fail(ReplyCode::not_found, token.error().text));
    const Audiences found = audiences_of(*token);
    if (found.size() != 1)
      return done(
          refusal("the token's audience must select one resource server, but selects {}: "
                  "compare its aud claim with auth_oauth2.resource_server_id",
                  found.size()));
    // A parsed token can take far more memory than its text, so only the text waits.
    auto verify = [audience = found.front(), text = credentials.password](Deadline) {
      const Result<Token> again = Token::parse(text);
      return again ? audience->log_in(*again) : std::unexpected(again.error());
    };
    found.front()->keys->prepare(
        *token, [pool = pool_, verify = std::move(verify), done = std::move(done)] {
          pool->submit<auth::Identity>(verify, done);
        });
  }

  void stop() override {
    for (const auto& audience : audiences_)
      audience->keys->stop();
    pool_->stop();
  }

 private:
  Audiences audiences_of(const Token& token) const {
    Audiences named, unchecked;
    for (const auto& audience : audiences_) {
      if (has_audience(token.claims, audience->server.id)) named.push_back(audience);
      if (!audience->server.verify_aud.value_or(true)) unchecked.push_back(audience);
    }
    return named.empty() ? unchecked : named;
  }

  const Audiences audiences_;
  const std::shared_ptr<WorkerPool> pool_ =
      std::make_shared<WorkerPool>("auth_oauth2", signature_threads, signature_timeout);
};

}  // namespace

Result<std::shared_ptr<auth::Backend>> make_oauth_backend(const config::OauthSettings& settings,
                                                          ServerStatuses& statuses) {
  std::map<std::string, std::shared_ptr<KeySource>> sources;
  Audiences audiences;
  for (const config::ResourceServer& server : resource_servers_of(settings)) {
    const std::string& id = server.provider_id;
    if (!sources.contains(id)) {
      const auto source = KeySource::make(
          id.empty() ? "auth_oauth2" : "auth_oauth2.oauth_providers." + id,
          id.empty() ? settings.provider : settings.providers.at(id), settings.key_lifetime);
      if (!source) return std::unexpected(source.error());
      sources.emplace(id, *source);
      statuses.push_back((*source)->status());
    }
    audiences.push_back(std::make_shared<Audience>(server, sources.at(id), settings.verify_issuer));
  }
  return std::make_shared<OauthBackend>(std::move(audiences));
}

}  // namespace warren::auth_backends
