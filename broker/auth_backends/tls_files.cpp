#include "broker/auth_backends/tls_files.h"

#include "broker/auth_backends/refusal.h"
#include "broker/tls/pem.h"

namespace warren::auth_backends {

Result<void> check_tls_files(std::string_view prefix, const config::BackendTls& settings) {
  for (const std::string& path : {settings.cacertfile, settings.certfile}) {
    if (path.empty()) continue;
    const Result<std::string> pem = tls::read_pem_file(path);
    if (!pem) return refusal("{}: {}: {}", prefix, path, pem.error().text);
    if (const auto found = tls::parse_certificates(*pem); !found || found->empty())
      return refusal("{}: {}: expected certificates in PEM", prefix, path);
  }
  if (settings.keyfile.empty()) return {};
  const Result<std::string> pem = tls::read_pem_file(settings.keyfile);
  if (!pem) return refusal("{}: {}: {}", prefix, settings.keyfile, pem.error().text);
  if (const auto key = tls::parse_key(*pem, settings.password); !key)
    return refusal("{}: {}: {}", prefix, settings.keyfile, key.error().text);
  return {};
}

}  // namespace warren::auth_backends
