#include "broker/auth_backends/oauth2/browser_origins.h"

#include <utility>

#include "broker/json/fields.h"
#include "broker/runtime/log.h"

namespace warren::auth_backends {

namespace {

constexpr std::size_t discovery_threads = 4;
constexpr Milliseconds discovery_timeout{10000};
constexpr std::chrono::minutes discovery_interval{5};
constexpr std::chrono::seconds discovery_retry_interval{5};

// A URL's host may contain the separators and wildcards of a content policy.
bool is_plain_origin(std::string_view origin) {
  return origin.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.:/[]") == origin.npos;
}

// The browser's URL comes first, but the node may be able to reach only the issuer's.
Result<WebDocument> download_discovery(const config::OauthClient& client, Deadline deadline) {
  const config::OauthProvider& provider = client.provider;
  const auto download = [&](const std::string& url, const FormFields& query,
                            Deadline until) -> Result<WebDocument> {
    const Result<WebEndpoint> endpoint = WebEndpoint::parse(url, provider.tls);
    if (!endpoint) return std::unexpected(endpoint.error());
    return endpoint->download(query, until);
  };
  const FormFields query(provider.discovery_params.begin(), provider.discovery_params.end());
  const std::string issuer_url = url_below(provider.issuer, provider.discovery_path);
  const bool has_own_url = !client.metadata_url.empty();
  const std::string browser_url =
      has_own_url ? client.metadata_url : url_below(client.provider_url, provider.discovery_path);
  Result<WebDocument> document =
      download(browser_url, has_own_url ? FormFields() : query, deadline - discovery_timeout / 2);
  if (document || provider.issuer.empty() || issuer_url == browser_url) return document;
  return download(issuer_url, query, deadline);
}

Result<std::set<std::string>> discover_origins(const config::OauthClient& client,
                                               Deadline deadline) {
  const Result<WebDocument> document = download_discovery(client, deadline);
  if (!document) return std::unexpected(document.error());
  std::set<std::string> origins;
  // The settings name the first, and it may be an internal one.
  origins.insert(document->origins.begin() + 1, document->origins.end());
  // With a secret, the node makes the token requests.
  if (client.client_secret.empty() && client.provider.token_endpoint.empty()) {
    const Result<WebEndpoint> endpoint = WebEndpoint::parse(
        json_util::text_at(json_util::parsed(document->body), "token_endpoint"), {});
    if (!endpoint) return refusal("its token_endpoint: {}", endpoint.error().text);
    origins.insert(endpoint->origin());
  }
  std::erase_if(origins, [](const std::string& origin) { return !is_plain_origin(origin); });
  return origins;
}

}  // namespace

BrowserOrigins::BrowserOrigins(const std::vector<config::OauthClient>& clients)
    : pool_(std::make_shared<WorkerPool>("oauth2_origins", discovery_threads, discovery_timeout)) {
  for (const config::OauthClient& client : clients)
    if (!client.is_started_by_provider()) providers_.push_back({client});
}

void BrowserOrigins::check() {
  for (Provider& provider : providers_) {
    std::unique_lock lock(mutex_);
    if (Deadline::clock::now() < provider.due_at) continue;
    provider.due_at = Deadline::max();
    lock.unlock();
    pool_->submit<std::set<std::string>>(
        std::bind_front(discover_origins, provider.client),
        std::bind_front(&BrowserOrigins::on_discovered, shared_from_this(), std::ref(provider)));
  }
}

void BrowserOrigins::on_discovered(Provider& provider, Result<std::set<std::string>> origins) {
  const std::lock_guard lock(mutex_);
  const bool had_failed = std::exchange(provider.has_failed, !origins);
  provider.due_at =
      Deadline::clock::now() + (origins ? discovery_interval : discovery_retry_interval);
  if (origins)
    provider.origins = *std::move(origins);
  else if (!had_failed)
    runtime::log_warning(
        "web UI: cannot read the discovery document for '{}': {}. If its token endpoint is on "
        "another host, browsers cannot sign in until auth_oauth2.token_endpoint is set",
        provider.client.id, origins.error().text);
}

std::set<std::string> BrowserOrigins::origins() const {
  const std::lock_guard lock(mutex_);
  std::set<std::string> all;
  for (const Provider& provider : providers_)
    all.insert(provider.origins.begin(), provider.origins.end());
  return all;
}

}  // namespace warren::auth_backends
