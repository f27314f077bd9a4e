#include "broker/auth_backends/certificate_login.h"

#include <fmt/format.h>

namespace warren::auth_backends {

namespace {

const std::vector<std::string>& alternative_names(const tls::PeerCertificate& peer,
                                                  std::string_view type) {
  if (type == "dns") return peer.dns_names;
  if (type == "ip") return peer.ip_addresses;
  if (type == "email") return peer.emails;
  return type == "uri" ? peer.uris : peer.other_names;
}

std::string certificate_user(const tls::PeerCertificate& peer,
                             const config::CertificateLogin& settings) {
  if (settings.from == "distinguished_name") return peer.subject;
  if (settings.from == "common_name") return fmt::format("{}", fmt::join(peer.common_names, ","));
  const std::vector<std::string>& names = alternative_names(peer, settings.san_type);
  return settings.san_index < names.size() ? names[settings.san_index] : "";
}

}  // namespace

auth::SaslMechanism external_mechanism(const config::CertificateLogin& settings) {
  const auto begin = [settings](const net::ConnectionInfo& connection) -> auth::SaslExchange {
    auth::Credentials credentials{.proof = auth::Proof::certificate};
    if (connection.tls && connection.tls->peer)
      credentials.user = certificate_user(*connection.tls->peer, settings);
    // The response may name another user to act as. It is ignored, as in RabbitMQ.
    return [credentials](std::string_view) { return Result<auth::SaslStep>(credentials); };
  };
  return {.name = "EXTERNAL", .begin = begin, .needs_tls = true};
}

}  // namespace warren::auth_backends
