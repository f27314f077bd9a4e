// The settings of the web UI and its sign-in. Plain values: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace warren::config {

struct WebSettings {
  using Parameters = std::map<std::string, std::string>;

  std::uint64_t session_minutes = 480;
  std::string content_security_policy;  // empty: the built-in policy

  bool oauth_enabled = false;
  bool oauth_hides_password_form = true;
  std::string oauth_client_id, oauth_provider_url, oauth_metadata_url;
  std::string oauth_scopes = "openid profile";
  Parameters oauth_authorization_parameters, oauth_token_parameters;
};

// Adds these settings to `shown`, by their keys.
void show_web_settings(const WebSettings& web, std::map<std::string, std::string>& shown);

}  // namespace warren::config
