// The settings of the web UI and its sign-in.
#include <string>

#include "broker/config/tables/rows.h"
#include "broker/config/web_settings.h"

namespace warren::config {

namespace tables {

namespace {

Assign web_text(std::string WebSettings::* field) {
  return [field](S& s, Text, Text value) {
    s.web.*field = value;
    return std::string();
  };
}

Assign web_url(std::string WebSettings::* field) {
  return [field](S& s, Text, Text value) -> std::string {
    const bool has_scheme = value.starts_with("https://") || value.starts_with("http://");
    if (!value.empty() && (!has_scheme || value.contains(' ')))
      return "a URL is needed, such as https://login.example.com/realms/shop";
    s.web.*field = value;
    return {};
  };
}

Assign web_flag(bool WebSettings::* field) {
  return [field](S& s, Text, Text value) { return keep(s.web.*field, parse_bool(value)); };
}

Assign web_parameter(WebSettings::Parameters WebSettings::* field) {
  return [field](S& s, Text name, Text value) {
    (s.web.*field)[std::string(name)] = value;
    return std::string();
  };
}

std::string assign_session_timeout(S& s, Text, Text value) {
  const auto minutes = parse_number(value);
  if (!minutes || *minutes == 0 || *minutes > 100'000'000)
    return "a number of minutes from 1 to 100000000 is needed";
  return keep(s.web.session_minutes, minutes);
}

}  // namespace

Rows web_rows() {
  using W = WebSettings;
  return {
      {"management.login_session_timeout", Unit::none, Assign(assign_session_timeout),
       "The minutes after which a user of the web UI must sign in again", 0, any, "", "480"},
      {"management.csp.policy", Unit::text, web_text(&W::content_security_policy),
       "Replaces the web UI's Content-Security-Policy, which allows only this node and the OAuth 2 "
       "provider"},
      {"management.oauth_enabled", Unit::flag, web_flag(&W::oauth_enabled),
       "Whether the web UI offers sign-in with OAuth 2", 0, any, "", "false"},
      {"management.oauth_client_id", Unit::text, web_text(&W::oauth_client_id),
       "The web UI's client id at the OAuth 2 provider. Register it as a public client with PKCE"},
      {"management.oauth_provider_url", Unit::text, web_url(&W::oauth_provider_url),
       "The URL of the OAuth 2 provider, as browsers reach it. If unset, it is auth_oauth2.issuer"},
      {"management.oauth_metadata_url", Unit::text, web_url(&W::oauth_metadata_url),
       "The URL of the provider's OpenID configuration. If unset, it is "
       ".well-known/openid-configuration below the provider's URL"},
      {"management.oauth_scopes", Unit::text, web_text(&W::oauth_scopes),
       "The scopes that the web UI requests, separated by spaces", 0, any, "", "openid profile"},
      {"management.oauth_disable_basic_auth", Unit::flag, web_flag(&W::oauth_hides_password_form),
       "Whether the web UI hides its password form if OAuth 2 is enabled. The HTTP API still "
       "accepts passwords",
       0, any, "", "true"},
      {"management.oauth_authorization_endpoint_params.$name", Unit::text,
       web_parameter(&W::oauth_authorization_parameters),
       "An additional parameter of the web UI's authorization request, such as audience"},
      {"management.oauth_token_endpoint_params.$name", Unit::text,
       web_parameter(&W::oauth_token_parameters),
       "An additional parameter of the web UI's token request"},
  };
}

}  // namespace tables

void show_web_settings(const WebSettings& web, std::map<std::string, std::string>& shown) {
  shown["management.login_session_timeout"] = std::to_string(web.session_minutes);
  shown["management.csp.policy"] = web.content_security_policy;
  shown["management.oauth_enabled"] = web.oauth_enabled ? "true" : "false";
  shown["management.oauth_client_id"] = web.oauth_client_id;
  shown["management.oauth_provider_url"] = web.oauth_provider_url;
  shown["management.oauth_metadata_url"] = web.oauth_metadata_url;
  shown["management.oauth_scopes"] = web.oauth_scopes;
  shown["management.oauth_disable_basic_auth"] = web.oauth_hides_password_form ? "true" : "false";
  for (const auto& [name, value] : web.oauth_authorization_parameters)
    shown["management.oauth_authorization_endpoint_params." + name] = value;
  for (const auto& [name, value] : web.oauth_token_parameters)
    shown["management.oauth_token_endpoint_params." + name] = value;
}

}  // namespace warren::config
