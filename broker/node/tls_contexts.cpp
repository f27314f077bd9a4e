#include "broker/node/tls_contexts.h"

#include <cstdint>
#include <string>
#include <vector>

#include "broker/auth_backends/trust_store/trust_store.h"
#include "broker/base/check.h"
#include "broker/config/tls_listeners.h"
#include "broker/node/cluster_port.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"
#include "broker/tls/algorithms.h"
#include "broker/tls/certificate_watch.h"
#include "broker/tls/context.h"

namespace warren {

namespace {

using ServerContexts = std::vector<std::shared_ptr<tls::ServerContext>>;

std::shared_ptr<tls::ServerContext>& context_of(TlsContexts& contexts,
                                                const config::TlsListenerKind& kind) {
  if (kind.plugin != nullptr) return contexts.plugins[*kind.plugin];
  if (kind.key_prefix == "ssl_options") return contexts.amqp;
  if (kind.key_prefix == "management.ssl") return contexts.management;
  CHECK(kind.key_prefix == "prometheus.ssl", "{} has no TLS context", kind.key_prefix);
  return contexts.prometheus;
}

tls::ListUse list_use_of(const config::TlsOptions& options) {
  if (options.crl_check == "false") return tls::ListUse::none;
  return options.crl_check == "best_effort" ? tls::ListUse::best_effort : tls::ListUse::required;
}

Result<void> load_certificates(const config::Settings& node, const config::TlsListenerKind& kind,
                               const std::shared_ptr<tls::ServerContext>& context,
                               tls::CertificateWatch& watch) {
  for (const auto& [name, cipher] : kind.options.ciphers)
    if (tls::cipher_named(cipher).empty())
      runtime::log_warning("{}.ciphers.{} = {} is ignored: the cipher suite is unknown or insecure",
                           kind.key_prefix, name, cipher);
  auto by_host = kind.options.sni_hosts;
  by_host[""] = kind.options.files;
  for (const auto& [host, files] : by_host) {
    const auto apply = [&node, &options = kind.options, context,
                        host](const tls::Material& material) {
      const Result<void> checked = check_clients_authority(node, options);
      return checked ? context->load(host, material) : checked;
    };
    if (const auto added = watch.add(kind.protocol, files, apply, list_use_of(kind.options));
        !added)
      return fail(ReplyCode::internal_error, kind.key_prefix + ": " + added.error().text);
  }
  return {};
}

Result<std::shared_ptr<auth_backends::TrustStore>> open_trust_store(
    const config::TrustStoreSettings& settings, const ServerContexts& contexts) {
  return auth_backends::TrustStore::make(settings, [contexts](const auto& certificates) {
    for (const std::shared_ptr<tls::ServerContext>& context : contexts)
      if (auto trusted = context->trust(certificates); !trusted) return trusted;
    return Result<void>();
  });
}

}  // namespace

Result<void> TlsContexts::load(const config::Settings& node, tls::CertificateWatch& watch) {
  ServerContexts with_ssl_options;
  for (const config::TlsListenerKind& kind : config::tls_listener_kinds(node)) {
    if (!kind.is_configured) continue;
    std::shared_ptr<tls::ServerContext>& context = context_of(*this, kind);
    context = std::make_shared<tls::ServerContext>(kind.options, node.tls.handshake_timeout);
    if (auto loaded = load_certificates(node, kind, context, watch); !loaded) return loaded;
    if (kind.key_prefix == "ssl_options") with_ssl_options.push_back(context);
  }
  if (!node.auth.trust_store.enabled) return {};
  const auto opened = open_trust_store(node.auth.trust_store, with_ssl_options);
  if (!opened) return std::unexpected(opened.error());
  trust_store = *opened;
  return {};
}

Result<void> check_certificate_files(const config::Settings& settings) {
  tls::CertificateWatch watch;
  if (auto loaded = TlsContexts().load(settings, watch); !loaded) return loaded;
  const config::ClusterSecurity& cluster = settings.cluster_security;
  if (cluster.tls == "both" || cluster.tls == "only") {
    const tls::Files files{cluster.certfile, cluster.keyfile, cluster.password, cluster.cacertfile};
    const auto accept = [](const tls::Material&) { return Result<void>(); };
    if (auto added = watch.add("clustering", files, accept); !added) return added;
  }
  watch.check(static_cast<std::int64_t>(runtime::wall_ms_now() / 1000));
  return {};
}

}  // namespace warren
