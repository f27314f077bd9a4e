#include "broker/auth/chain.h"

#include <algorithm>

namespace warren::auth {

struct Chain::Attempt {
  Credentials credentials;
  net::ConnectionInfo connection;
  LoginCallback done;
  std::string reasons;
};

void Chain::authenticate(Credentials credentials, net::ConnectionInfo connection,
                         LoginCallback done) const {
  if (credentials.proof == Proof::certificate && credentials.user.empty())
    return done(fail(ReplyCode::access_refused,
                     connection.tls && connection.tls->peer
                         ? "the certificate lacks the name that ssl_cert_login_from selects"
                         : "the client has no verified certificate: see ssl_options.verify"));
  try_backend(
      0, std::make_shared<Attempt>(std::move(credentials), std::move(connection), std::move(done)));
}

void Chain::try_backend(std::size_t index, const std::shared_ptr<Attempt>& attempt) const {
  if (index == backends_.size())
    return attempt->done(fail(ReplyCode::access_refused, attempt->reasons));
  const auto decided = [this, index, attempt](Result<Identity> identity) {
    if (identity) return attempt->done(check_identity(*std::move(identity), attempt->connection));
    const std::string& reason = identity.error().text;
    if (!attempt->reasons.empty() && !reason.empty()) attempt->reasons += "; ";
    attempt->reasons += reason;
    const bool is_final = identity.error().code == ReplyCode::not_allowed;
    try_backend(is_final ? backends_.size() : index + 1, attempt);
  };
  backends_[index]->authenticate(attempt->credentials, attempt->connection, decided);
}

Result<Identity> Chain::check_identity(Identity identity,
                                       const net::ConnectionInfo& connection) const {
  // The empty name denotes the node itself.
  if (identity.name.empty() && identity.authorizer)
    return fail(ReplyCode::access_refused, "the user name is empty");
  if (!connection.loopback && std::ranges::count(loopback_users_, identity.name) > 0)
    return fail(ReplyCode::access_refused, "user can only connect via localhost");
  return identity;
}

void Chain::stop() const {
  for (const std::shared_ptr<Backend>& backend : backends_)
    backend->stop();
}

void Chain::clear_cache() const {
  for (const std::shared_ptr<Backend>& backend : backends_)
    backend->clear_cache();
}

}  // namespace warren::auth
