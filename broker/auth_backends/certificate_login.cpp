#include "broker/auth_backends/certificate_login.h"

#include <fmt/format.h>

#include <utility>

#include "broker/auth_backends/refusal.h"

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

auth::Credentials certificate_credentials(const tls::PeerCertificate& peer,
                                          const config::CertificateLogin& settings) {
  auth::Credentials credentials{certificate_user(peer, settings), "", auth::Proof::certificate};
  if (settings.from != "distinguished_name" || peer.rabbitmq_subject == peer.subject)
    return credentials;
  (peer.subject.empty() ? credentials.user : credentials.other_spelling) = peer.rabbitmq_subject;
  return credentials;
}

class SpellingFallback final : public auth::Backend {
 public:
  explicit SpellingFallback(std::shared_ptr<auth::Backend> backends)
      : backends_(std::move(backends)) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override {
    if (credentials.other_spelling.empty())
      return backends_->authenticate(credentials, connection, std::move(done));
    auth::Credentials respelled = credentials;
    respelled.user = std::exchange(respelled.other_spelling, {});
    auto answered = [this, respelled, connection,
                     done = std::move(done)](const Result<auth::Identity>& first) {
      if (first || is_outage(first)) return done(first);
      backends_->authenticate(respelled, connection, [first, done](Result<auth::Identity> second) {
        if (!second) second.error().text.insert(0, first.error().text + "; ");
        done(std::move(second));
      });
    };
    backends_->authenticate(credentials, connection, std::move(answered));
  }

  bool takes_scram() const override { return backends_->takes_scram(); }
  void stop() override { backends_->stop(); }
  void clear_cache() override { backends_->clear_cache(); }

 private:
  const std::shared_ptr<auth::Backend> backends_;
};

}  // namespace

auth::SaslMechanism external_mechanism(const config::CertificateLogin& settings) {
  const auto begin = [settings](const net::ConnectionInfo& connection) -> auth::SaslExchange {
    auth::Credentials credentials{.proof = auth::Proof::certificate};
    if (connection.tls && connection.tls->peer)
      credentials = certificate_credentials(*connection.tls->peer, settings);
    // The response may name another user to act as. It is ignored, as in RabbitMQ.
    return [credentials](std::string_view) { return Result<auth::SaslStep>(credentials); };
  };
  return {.name = "EXTERNAL", .begin = begin, .needs_tls = true};
}

std::shared_ptr<auth::Backend> make_spelling_fallback(std::shared_ptr<auth::Backend> backends) {
  return std::make_shared<SpellingFallback>(std::move(backends));
}

}  // namespace warren::auth_backends
