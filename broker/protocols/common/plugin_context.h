// PluginContext: what the node gives a plugin's protocol to build its connection factory from. Any
// thread; the references are valid during that call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/auth/sasl.h"
#include "broker/config/auth/auth_checks.h"
#include "broker/config/settings.h"
#include "broker/protocols/common/connection_settings.h"
#include "broker/service/reactor_contexts.h"

namespace warren::protocols {

struct PluginContext {
  const config::Settings& settings;
  const ConnectionSettings& common;
  const service::ReactorContexts& reactor_contexts;

  // These two come from libraries that only the node links.
  // The mechanism that takes a name from the client's certificate.
  auth::SaslMechanism (*certificate_mechanism)(const config::CertificateLogin&);
  // Returns the string that a JSON object has under a key.
  std::optional<std::string> (*find_in_json)(std::string_view json, std::string_view key);

  // The largest frame before a login. Unless initial_frame_max is set, it has room for a large
  // token if a back end takes tokens.
  std::uint32_t login_frame_max() const {
    constexpr std::uint32_t max_token_frame_bytes = 64u << 10;
    const bool takes_tokens = config::uses_backend(settings.auth, config::BackendKind::oauth2) ||
                              config::uses_backend(settings.auth, config::BackendKind::http);
    const bool is_default = settings.initial_frame_max == config::Settings().initial_frame_max;
    return takes_tokens && is_default ? max_token_frame_bytes : common.initial_frame_max;
  }

  // For clients that name no user; unset if they are refused. The protocol's own default user and
  // password take precedence over anonymous_login_user and anonymous_login_pass.
  std::optional<auth::Credentials> anonymous_credentials(const std::string& user,
                                                         const std::string& password) const {
    const std::string& name = user.empty() ? settings.anonymous_user : user;
    if (name == "none") return std::nullopt;
    return auth::Credentials{name, password.empty() ? settings.anonymous_pass : password};
  }
};

}  // namespace warren::protocols
