#include "broker/protocols/http/web/oauth_client.h"
#include <utility>
#include "broker/protocols/http/messaging/arguments.h"

namespace warren::http {

namespace {

const config::OauthProvider& default_provider(const config::Settings& settings) {
  const config::OauthSettings& oauth = settings.auth.oauth2;
  const auto named = oauth.providers.find(oauth.resource_server.provider_id);
  return named == oauth.providers.end() ? oauth.provider : named->second;
}

std::string provider_url(const config::Settings& settings) {
  const std::string& url = settings.web.oauth_provider_url;
  return url.empty() ? default_provider(settings).issuer : url;
}

std::string metadata_url(const config::Settings& settings) {
  if (!settings.web.oauth_metadata_url.empty()) return settings.web.oauth_metadata_url;
  const config::OauthProvider& provider = default_provider(settings);
  std::string url = provider_url(settings);
  if (url.ends_with('/')) url.pop_back();
  url += (provider.discovery_path.starts_with('/') ? "" : "/") + provider.discovery_path;
  char separator = '?';
  for (const auto& [name, value] : provider.discovery_params)
    url += std::exchange(separator, '&') + escaped(name) + "=" + escaped(value);
  return url;
}

boost::json::object endpoint_parameters(const config::WebSettings::Parameters& parameters) {
  boost::json::object out;
  for (const auto& [name, value] : parameters)
    out[name] = value;
  return out;
}

}  // namespace

boost::json::object oauth_client_json(const config::Settings& settings) {
  const config::WebSettings& web = settings.web;
  if (!web.oauth_enabled) return {{"oauth_enabled", false}};
  const config::OauthProvider& provider = default_provider(settings);
  return {{"oauth_enabled", true},
          {"oauth_resource_id", settings.auth.oauth2.resource_server.id},
          {"oauth_authorization_endpoint", name_or_null(provider.authorization_endpoint)},
          {"oauth_token_endpoint", name_or_null(provider.token_endpoint)},
          {"oauth_end_session_endpoint", name_or_null(provider.end_session_endpoint)},
          {"oauth_client_id", web.oauth_client_id},
          {"oauth_provider_url", provider_url(settings)},
          {"oauth_metadata_url", metadata_url(settings)},
          {"oauth_scopes", web.oauth_scopes},
          {"oauth_disable_basic_auth", web.oauth_hides_password_form},
          {"oauth_authorization_endpoint_params",
           endpoint_parameters(web.oauth_authorization_parameters)},
          {"oauth_token_endpoint_params", endpoint_parameters(web.oauth_token_parameters)}};
}

std::set<std::string> oauth_origins(const config::Settings& settings) {
  std::set<std::string> origins;
  if (!settings.web.oauth_enabled) return origins;
  for (const std::string& url :
       {provider_url(settings), metadata_url(settings), default_provider(settings).token_endpoint})
    if (url.contains("://"))
      origins.insert(url.substr(0, url.find_first_of("/?#;", url.find("://") + 3)));
  return origins;
}

}  // namespace warren::http
