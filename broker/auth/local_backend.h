// LocalBackend: logs in the node's own clients, which have no user's password: requests on the
// local socket, shovels and federation links. It gives them random passwords that only this process
// knows. Any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/auth/catalog_backend.h"

namespace warren::auth {

// Listings show this name for the connections of links.
inline constexpr char link_user[] = "warren-federation";

class LocalBackend final : public Backend {
 public:
  explicit LocalBackend(CatalogSource catalog);

  // For a request about `vhost`, which is empty for all or no vhosts. The request has the rights of
  // an administrator, even if the catalog has none.
  Credentials socket_credentials(std::string_view vhost) const;
  // For a shovel that acts as `user`, or as an administrator if that is empty. Returns nothing if
  // the catalog has no administrator then.
  std::optional<Credentials> shovel_credentials(std::string user, std::string_view vhost) const;
  // For a federation link. It needs no user in the catalog, and may do anything in `vhost`, but
  // nothing elsewhere.
  Credentials link_credentials(std::string vhost) const;

  void authenticate(const Credentials& credentials, const net::ConnectionInfo& connection,
                    LoginCallback done) override;

 private:
  const CatalogSource catalog_;
  const std::string socket_password_, shovel_password_, link_password_;
};

}  // namespace warren::auth
