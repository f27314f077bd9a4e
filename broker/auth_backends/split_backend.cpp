#include "broker/auth_backends/split_backend.h"

#include <utility>

namespace warren::auth_backends {

namespace {

auth::Identity merge_identities(auth::Identity user, const auth::Identity& authorized) {
  for (const std::string& tag : authorized.tags)
    if (!user.has_tag(tag)) user.tags.push_back(tag);
  user.authorizer = authorized.authorizer;
  if (!user.verified_at) user.verified_at = authorized.verified_at;
  if (!user.expires_at_ms) user.expires_at_ms = authorized.expires_at_ms;
  return user;
}

class SplitBackend final : public auth::Backend {
 public:
  explicit SplitBackend(BackendRoles roles) : roles_(std::move(roles)) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override {
    auto authorize = [this, credentials, connection,
                      done = std::move(done)](const Result<auth::Identity>& user) {
      if (!user) return done(user);
      roles_.authz->authenticate(
          {user->name, credentials.password, auth::Proof::other_backend, user->tags,
           credentials.client_id, credentials.vhost},
          connection, [user, done](const Result<auth::Identity>& authorized) {
            done(authorized ? merge_identities(*user, *authorized) : authorized);
          });
    };
    roles_.authn->authenticate(credentials, connection, std::move(authorize));
  }

  bool takes_scram() const override { return roles_.authn->takes_scram(); }

  bool is_hanging() const override {
    return roles_.authn->is_hanging() || roles_.authz->is_hanging();
  }

  void stop() override {
    roles_.authn->stop();
    roles_.authz->stop();
  }

  void clear_cache() override {
    roles_.authn->clear_cache();
    roles_.authz->clear_cache();
  }

 private:
  const BackendRoles roles_;
};

}  // namespace

std::shared_ptr<auth::Backend> make_split_backend(BackendRoles roles) {
  return std::make_shared<SplitBackend>(std::move(roles));
}

}  // namespace warren::auth_backends
