#include "broker/node/cluster_port.h"

#include <fmt/format.h>

#include <string>

#include "broker/config/tls_listeners.h"
#include "broker/peers/tls/node_tls.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

// A data directory from a release without this rule has no mark, so its port stays open.
Result<void> keep_on_loopback_if_unprotected(config::Settings& settings,
                                             const DataDirectory& data_directory,
                                             ClusterPortFacts facts) {
  const config::ClusterSecurity& security = settings.cluster_security;
  // No node on another machine could connect to such an address.
  const std::string& host = settings.cluster_address.host;
  const bool is_local_cluster = host == "localhost" || host == "127.0.0.1";
  const bool opens = facts.has_secret || security.tls == "only" || security.listener_given ||
                     (facts.knows_other_nodes && !is_local_cluster);
  if (opens || facts.is_new)
    if (auto marked = data_directory.set_loopback_only(!opens); !marked) return marked;
  if (opens || !data_directory.is_loopback_only()) return {};
  settings.cluster_listener.host = "127.0.0.1";
  runtime::log_info("the cluster port listens only on {}: set cluster.secret before you add nodes",
                    settings.cluster_listener.text());
  return {};
}

// A new node has no plain connections to keep, so `only` applies to it at once. It also does if
// TLS alone opens a port that was on loopback, because any host could join in the meantime.
Result<peers::TlsMode> initial_tls_mode(const std::string& setting,
                                        const DataDirectory& data_directory,
                                        ClusterPortFacts facts) {
  using enum peers::TlsMode;
  const bool applies_at_once =
      facts.is_new || (!facts.has_secret && data_directory.is_loopback_only());
  if (setting != "only" || applies_at_once)
    if (auto marked = data_directory.set_needs_tls(setting == "only"); !marked)
      return std::unexpected(marked.error());
  if (setting == "only") return data_directory.needs_tls() ? only : only_pending;
  return setting == "both" ? both : off;
}

// Applies the checks of the other nodes, so that the error can name the file.
Result<void> check_node_certificate(const tls::Material& material,
                                    const config::Settings& settings) {
  const tls::Certificate& own = material.chain.front();
  std::string problem =
      peers::NodeCertificate::parse(material.chain_pem).problem_for(settings.cluster_address.host);
  if (!own.is_valid_at(static_cast<std::int64_t>(runtime::wall_ms_now() / 1000)))
    problem =
        fmt::format("the certificate has expired or is not valid yet ({})", own.names.validity);
  if (!problem.empty()) return fail(ReplyCode::internal_error, own.file + ": " + problem);
  for (const tls::Role role : {tls::Role::server, tls::Role::client})
    if (auto verified = tls::verify_chain(material, material.authorities_pem, role); !verified)
      return fail(ReplyCode::internal_error,
                  fmt::format("{}. Its root CA must be in {}", verified.error().text,
                              settings.cluster_security.cacertfile));
  return {};
}

// Many CAs issue every certificate for both roles, so only the secret tells a client from a node.
Result<void> check_separate_from(const tls::Material& nodes, const config::Settings& settings,
                                 const config::TlsOptions& listener) {
  if (!listener.verifies_peer()) return {};
  const auto clients = tls::read_material({.cacertfile = listener.files.cacertfile});
  if (!clients || !peers::authorities_overlap(nodes.authorities_pem, clients->authorities_pem))
    return {};
  return fail(ReplyCode::internal_error,
              fmt::format("{}: this CA also issues the certificates of clients ({}), so a client "
                          "could join as a node. Set cluster.secret, or use a separate CA for the "
                          "nodes",
                          settings.cluster_security.cacertfile, listener.files.cacertfile));
}

Result<void> check_separate_authorities(const tls::Material& nodes,
                                        const config::Settings& settings) {
  for (const config::TlsListenerKind& kind : config::tls_listener_kinds(settings)) {
    if (!kind.is_configured) continue;
    if (auto checked = check_separate_from(nodes, settings, kind.options); !checked) return checked;
  }
  return {};
}

Result<void> watch_node_certificate(const config::Settings& settings,
                                    tls::CertificateWatch& certificates,
                                    const std::shared_ptr<peers::NodeTls>& node_tls,
                                    ClusterPortFacts facts) {
  if (node_tls->mode() == peers::TlsMode::off) return {};
  const config::ClusterSecurity& security = settings.cluster_security;
  const auto apply = [&settings, node_tls, facts](const tls::Material& material) {
    Result<void> checked = check_node_certificate(material, settings);
    if (checked && !facts.has_secret) checked = check_separate_authorities(material, settings);
    if (checked) node_tls->set_material(material);
    return checked;
  };
  const tls::Files files{.certfile = security.certfile,
                         .keyfile = security.keyfile,
                         .password = security.password,
                         .cacertfile = security.cacertfile};
  return certificates.add("clustering", files, apply);
}

}  // namespace

Result<void> check_clients_authority(const config::Settings& settings,
                                     const config::TlsOptions& listener) {
  const config::ClusterSecurity& security = settings.cluster_security;
  const bool has_secret = !settings.cluster_secret.empty() || !settings.cluster_secret_file.empty();
  if (has_secret || (security.tls != "both" && security.tls != "only")) return {};
  // An unreadable file is reported with the node's certificate.
  const auto nodes = tls::read_material({.cacertfile = security.cacertfile});
  return nodes ? check_separate_from(*nodes, settings, listener) : Result<void>();
}

Result<std::shared_ptr<peers::NodeTls>> protect_cluster_port(config::Settings& settings,
                                                             const DataDirectory& data_directory,
                                                             tls::CertificateWatch& certificates,
                                                             ClusterPortFacts facts) {
  const auto mode = initial_tls_mode(settings.cluster_security.tls, data_directory, facts);
  if (!mode) return std::unexpected(mode.error());
  auto node_tls = std::make_shared<peers::NodeTls>(*mode);
  if (auto watched = watch_node_certificate(settings, certificates, node_tls, facts); !watched)
    return std::unexpected(watched.error());
  // This comes last, so that a start with unusable certificates does not remove the mark.
  if (auto kept = keep_on_loopback_if_unprotected(settings, data_directory, facts); !kept)
    return std::unexpected(kept.error());
  return node_tls;
}

}  // namespace warren
