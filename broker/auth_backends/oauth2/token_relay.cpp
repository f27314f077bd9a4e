#include "broker/auth_backends/oauth2/token_relay.h"

#include <utility>

#include "broker/json/fields.h"

namespace warren::auth_backends {

namespace {

Result<WebEndpoint> relay_endpoint(std::string_view url, const config::BackendTls& tls) {
  Result<WebEndpoint> endpoint = WebEndpoint::parse(url, tls);
  if (endpoint && !endpoint->is_protected())
    return refusal("the client's secret cannot be sent safely over plain HTTP: use an https URL");
  return endpoint;
}

// The issuer comes first, because the other URLs may be reachable for browsers only.
std::string relay_discovery_url(const config::OauthClient& client) {
  const config::OauthProvider& provider = client.provider;
  if (provider.issuer.empty() && !client.metadata_url.empty()) return client.metadata_url;
  return url_below(provider.issuer.empty() ? client.provider_url : provider.issuer,
                   provider.discovery_path);
}

Result<WebEndpoint> token_endpoint_of(const config::OauthClient& client, Deadline deadline) {
  const config::OauthProvider& provider = client.provider;
  if (!provider.token_endpoint.empty())
    return relay_endpoint(provider.token_endpoint, provider.tls);
  const Result<WebEndpoint> discovery = relay_endpoint(relay_discovery_url(client), provider.tls);
  if (!discovery) return discovery;
  const Result<WebDocument> document = discovery->download(
      {provider.discovery_params.begin(), provider.discovery_params.end()}, deadline);
  if (!document) return std::unexpected(document.error());
  return relay_endpoint(json_util::text_at(json_util::parsed(document->body), "token_endpoint"),
                        provider.tls);
}

}  // namespace

void TokenRelay::request(const config::OauthClient& client, FormFields grant,
                         Done<std::string> done) const {
  grant.insert(grant.end(), client.token_parameters.begin(), client.token_parameters.end());
  grant.emplace_back("client_id", client.client_id);
  grant.emplace_back("client_secret", client.client_secret);
  auto send = [client, form = std::move(grant)](Deadline deadline) -> Result<std::string> {
    const Result<WebEndpoint> endpoint = token_endpoint_of(client, deadline);
    if (!endpoint) return std::unexpected(endpoint.error());
    return endpoint->post(form, deadline);
  };
  pool_->submit<std::string>(std::move(send), std::move(done));
}

}  // namespace warren::auth_backends
