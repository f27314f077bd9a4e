#include "broker/auth/catalog_backend.h"

#include "broker/auth/password.h"
#include "broker/catalog/snapshot.h"

namespace warren::auth {

Result<Identity> find_identity(const catalog::Snapshot* catalog, const std::string& user) {
  const catalog::UserInfo* found = catalog == nullptr ? nullptr : catalog->user(user);
  if (found == nullptr) return fail(ReplyCode::access_refused, "no user '" + user + "'");
  return Identity{.name = found->name, .tags = found->tags, .verified_at = catalog->index()};
}

void CatalogBackend::authenticate(const Credentials& credentials, const net::ConnectionInfo&,
                                  LoginCallback done) {
  const std::shared_ptr<const catalog::Snapshot> catalog = catalog_();
  Result<Identity> identity = find_identity(catalog.get(), credentials.user);
  if (!identity) return done(fail(ReplyCode::not_found, identity.error().text));
  if (credentials.proof != Proof::password) return done(std::move(identity));
  // An empty default_pass, or an imported user, may have left the hash of the empty password.
  if (credentials.password.empty())
    return done(fail(ReplyCode::access_refused, "an empty password is never accepted"));
  const catalog::UserInfo& user = *catalog->user(credentials.user);
  if (!verify_password(credentials.password, user.password_hash, user.hashing_algorithm))
    return done(fail(ReplyCode::access_refused, "wrong password of user '" + user.name + "'"));
  done(std::move(identity));
}

}  // namespace warren::auth
