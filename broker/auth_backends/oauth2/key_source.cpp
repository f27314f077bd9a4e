#include "broker/auth_backends/oauth2/key_source.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "broker/auth_backends/backend_tls.h"
#include "broker/auth_backends/oauth2/issuer.h"
#include "broker/json/fields.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"

namespace warren::auth_backends {

namespace {

constexpr Milliseconds key_download_timeout{5000};  // half of the default handshake_timeout
constexpr Milliseconds key_download_pause{1000};

std::string_view without_slashes(std::string_view text) {
  if (text.starts_with('/')) text.remove_prefix(1);
  if (text.ends_with('/')) text.remove_suffix(1);
  return text;
}

Result<WebEndpoint> protected_endpoint(std::string_view url, const config::BackendTls& tls) {
  Result<WebEndpoint> endpoint = WebEndpoint::parse(url, tls);
  if (endpoint && !endpoint->is_protected())
    return refusal("signing keys cannot be downloaded safely over plain HTTP: use an https URL");
  return endpoint;
}

}  // namespace

KeySource::KeySource(config::OauthProvider provider, Milliseconds lifetime)
    : provider_(std::move(provider)),
      lifetime_(lifetime),
      pool_(std::make_shared<WorkerPool>("oauth2_keys", 1, key_download_timeout)) {}

Result<std::shared_ptr<KeySource>> KeySource::make(const std::string& prefix,
                                                   const config::OauthProvider& provider,
                                                   Milliseconds lifetime) {
  if (auto usable = check_backend_tls(prefix + ".https", provider.tls); !usable)
    return std::unexpected(usable.error());
  std::shared_ptr<KeySource> source(new KeySource(provider, lifetime));
  for (const auto& [id, value] : provider.signing_keys) {
    const Result<SigningKey> key = SigningKey::from_setting(value);
    if (!key) return refusal("{}.signing_keys.{}: {}", prefix, id, key.error().text);
    source->configured_.emplace(id, *key);
  }
  const bool discovers = provider.jwks_uri.empty();
  if (discovers && provider.issuer.empty()) return source;
  const std::string discovery_url = fmt::format("{}/{}", without_slashes(provider.issuer),
                                                without_slashes(provider.discovery_path));
  const auto endpoint =
      protected_endpoint(discovers ? discovery_url : provider.jwks_uri, provider.tls);
  if (!endpoint)
    return refusal("{}.{}: {}", prefix, discovers ? "issuer" : "jwks_uri", endpoint.error().text);
  source->endpoint_ = *endpoint;
  return source;
}

const std::string& KeySource::key_id_of(const Token& token) const {
  return token.key_id.empty() ? provider_.default_key : token.key_id;
}

std::shared_ptr<const KeySource::Downloaded> KeySource::downloaded() const {
  const std::lock_guard lock(mutex_);
  return downloaded_;
}

void KeySource::prepare(const Token& token, std::function<void()> done) {
  if (!endpoint_ || configured_.contains(key_id_of(token))) return done();
  const auto known = downloaded();
  const Deadline now = Deadline::clock::now();
  if (known->keys.contains(key_id_of(token))) {
    if (known->problem.empty() && now < known->started_at + lifetime_) return done();
    // While the provider is failing, logins with a known key do not wait for the next attempt.
    if (!known->problem.empty()) std::exchange(done, [] {})();
  }
  pool_->submit<void>(std::bind_front(&KeySource::refresh, shared_from_this(), now),
                      [done = std::move(done)](const Result<void>&) { done(); });
}

Result<void> KeySource::refresh(Deadline needed_at, Deadline deadline) {
  const auto previous = downloaded();
  if (previous->started_at >= needed_at) return {};
  std::this_thread::sleep_until(
      std::clamp(previous->started_at + key_download_pause, needed_at, deadline));
  const Deadline started_at = Deadline::clock::now();
  const Result<Downloaded> fresh = download(deadline);
  auto next = std::make_shared<Downloaded>(fresh.value_or(*previous));
  next->started_at = started_at;
  if (fresh) {
    status_->record_answer();
  } else {
    next->problem = fresh.error().text;
    status_->record_failure(next->problem, runtime::boot_now());
  }
  if (!fresh && previous->problem.empty())
    runtime::log_warning(
        "OAuth 2: cannot download the signing keys, so {} known keys stay in use: {}",
        next->keys.size(), next->problem);
  const std::lock_guard lock(mutex_);
  downloaded_ = std::move(next);
  return {};
}

Result<KeySource::Downloaded> KeySource::download(Deadline deadline) const {
  Downloaded fresh;
  Result<WebEndpoint> jwks = *endpoint_;
  if (provider_.jwks_uri.empty()) {
    const Result<WebDocument> discovery = endpoint_->download(
        {provider_.discovery_params.begin(), provider_.discovery_params.end()}, deadline);
    if (!discovery) return std::unexpected(discovery.error());
    const boost::json::value document = json_util::parsed(discovery->body);
    fresh.issuer = json_util::text_at(document, "issuer");
    jwks = protected_endpoint(json_util::text_at(document, "jwks_uri"), provider_.tls);
    if (!jwks) return refusal("jwks_uri in the discovery document: {}", jwks.error().text);
  }
  const Result<WebDocument> keys = jwks->download({}, deadline);
  if (!keys) return std::unexpected(keys.error());
  const boost::json::value set = json_util::parsed(keys->body);
  if (!json_util::member(set, "keys").is_array()) return refusal("the answer is not a JWKS");
  for (const boost::json::value& jwk : json_util::items_at(set, "keys"))
    fresh.keys.emplace(json_util::text_at(jwk, "kid"),
                       json_util::text_at(jwk, "kty") == "oct"
                           ? refusal("anybody could sign with a published HMAC key")
                           : SigningKey::from_jwk(jwk));
  return fresh;
}

Result<void> KeySource::verify(const Token& token) const {
  const auto is_tokens = [&](const auto& allowed) { return allowed.second == token.algorithm; };
  if (!provider_.algorithms.empty() && std::ranges::none_of(provider_.algorithms, is_tokens))
    return refusal("the token's algorithm {} is not in auth_oauth2.algorithms", token.algorithm);
  const std::string& id = key_id_of(token);
  if (configured_.contains(id)) return configured_.at(id).verify(token);
  const auto known = downloaded();
  const std::string unknown = fmt::format("the token's key '{}' is unknown", id.substr(0, 100));
  Result<void> result =
      known->problem.empty() ? refusal("{}", unknown) : outage("{}: {}", unknown, known->problem);
  for (auto [key, end] = known->keys.equal_range(id); key != end && !result; ++key)
    result = key->second
                 ? key->second->verify(token)
                 : refusal("the provider's key '{}' is unusable: {}", id, key->second.error().text);
  return result;
}

Result<void> KeySource::check_issuer(const Token& token) const {
  const std::string issuer = json_util::text_at(token.claims, "iss");
  if (provider_.issuer.empty() || is_same_issuer(issuer, provider_.issuer) ||
      is_same_issuer(issuer, downloaded()->issuer))
    return {};
  return refusal(
      "the token's issuer '{}' is not the configured one: see warren.oauth2.verify_issuer", issuer);
}

}  // namespace warren::auth_backends
