#include "broker/auth_backends/backend_tls.h"

#include <algorithm>

#include "broker/auth_backends/refusal.h"
#include "broker/tls/material.h"

namespace warren::auth_backends {

tls::ClientOptions client_options_of(const config::BackendTls& settings) {
  const auto allows = [&](std::string_view version) {
    const auto is_named = [&](const auto& entry) { return entry.second == version; };
    return settings.versions.empty() || std::ranges::any_of(settings.versions, is_named);
  };
  return {.cacertfile = settings.cacertfile,
          .certfile = settings.certfile,
          .keyfile = settings.keyfile,
          .password = settings.password,
          .server_name = settings.server_name,
          .verify_peer = settings.verify_peer,
          .verify_host_name = settings.verify_host_name,
          .allow_tls12 = allows("tlsv1.2"),
          .allow_tls13 = allows("tlsv1.3"),
          .depth = static_cast<int>(settings.depth)};
}

Result<void> check_backend_tls(std::string_view prefix, const config::BackendTls& settings) {
  const tls::ClientOptions options = client_options_of(settings);
  if (!options.allow_tls12 && !options.allow_tls13)
    return refusal("{}.versions has only obsolete versions: add tlsv1.2 or tlsv1.3", prefix);
  const Result<tls::Material> material =
      tls::read_material({options.certfile, options.keyfile, options.password, options.cacertfile});
  if (!material) return refusal("{}: {}", prefix, material.error().text);
  return {};
}

}  // namespace warren::auth_backends
