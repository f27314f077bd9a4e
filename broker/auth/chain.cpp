#include "broker/auth/chain.h"

#include <algorithm>
#include <atomic>

namespace warren::auth {

// Several back ends may be deciding at once, on different threads.
struct Chain::Attempt {
  void decide(Result<Identity> result) {
    if (!is_decided.exchange(true)) std::exchange(done, nullptr)(std::move(result), is_rejected);
  }

  // The login fails when all back ends have refused it, or when a refusal is final.
  void add_refusal(std::size_t index, const Error& error) {
    if (error.code == ReplyCode::not_allowed)
      return decide(fail(ReplyCode::access_refused, error.text));
    reasons[index] = error.text;
    if (error.code == ReplyCode::internal_error) has_outage = true;
    if (error.code == ReplyCode::access_refused) is_rejected = true;
    if (++refusals < reasons.size()) return;
    std::string all;
    for (const std::string& reason : reasons)
      all += (all.empty() || reason.empty() ? "" : "; ") + reason;
    if (all.empty() && credentials.proof == Proof::scram)
      all = "only the back end 'internal' can verify SCRAM: add it to auth_backends, or use PLAIN";
    decide(fail(has_outage ? ReplyCode::internal_error : ReplyCode::access_refused, all));
  }

  const Credentials credentials;
  const net::ConnectionInfo connection;
  DetailedCallback done;
  std::vector<std::string> reasons;  // each back end writes only its own
  std::atomic<std::size_t> asked = 0, refusals = 0;
  std::atomic<bool> is_decided = false, has_outage = false, is_rejected = false;
};

void Chain::authenticate(Credentials credentials, net::ConnectionInfo connection,
                         LoginCallback done) const {
  authenticate_in_detail(
      std::move(credentials), std::move(connection),
      [done = std::move(done)](Result<Identity> identity, bool) { done(std::move(identity)); });
}

void Chain::authenticate_in_detail(Credentials credentials, net::ConnectionInfo connection,
                                   DetailedCallback done) const {
  if (credentials.proof == Proof::certificate && credentials.user.empty())
    return done(fail(ReplyCode::access_refused,
                     connection.tls && connection.tls->peer
                         ? "the certificate lacks the name that ssl_cert_login_from selects"
                         : "the client has no verified certificate: see ssl_options.verify"),
                true);
  if (backends_.empty()) return done(fail(ReplyCode::access_refused, ""), false);
  try_backend(
      0, std::make_shared<Attempt>(std::move(credentials), std::move(connection), std::move(done),
                                   std::vector<std::string>(backends_.size())));
}

// A back end that hangs is still asked, so that its own users can log in as soon as it recovers.
void Chain::try_backend(std::size_t index, const std::shared_ptr<Attempt>& attempt) const {
  if (index == backends_.size() || attempt->is_decided) return;
  // Its predecessor may refuse and be reported as stalled at the same time.
  if (std::size_t expected = index; !attempt->asked.compare_exchange_strong(expected, index + 1))
    return;
  const auto decided = [this, index, attempt](Result<Identity> identity) {
    if (identity) return attempt->decide(check_identity(*std::move(identity), attempt->connection));
    attempt->add_refusal(index, identity.error());
    try_backend(index + 1, attempt);
  };
  if (attempt->credentials.proof == Proof::scram && !backends_[index]->takes_scram())
    return decided(fail(ReplyCode::not_found, ""));
  backends_[index]->authenticate(attempt->credentials, attempt->connection, decided);
  if (attempt->is_decided || attempt->asked > index + 1) return;
  backends_[index]->when_stalled(attempt->credentials,
                                 [this, index, attempt] { try_backend(index + 1, attempt); });
}

Result<Identity> Chain::check_identity(Identity identity,
                                       const net::ConnectionInfo& connection) const {
  // The empty name denotes the node itself.
  if (identity.name.empty() && identity.authorizer)
    return fail(ReplyCode::access_refused, "the user name is empty");
  if (!connection.loopback && std::ranges::count(loopback_users_, identity.name) > 0)
    return fail(ReplyCode::access_refused, only_via_localhost);
  return identity;
}

bool Chain::is_hanging() const {
  return std::ranges::any_of(backends_, &Backend::is_hanging);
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
