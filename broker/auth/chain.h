// Chain: the one login of all protocols. It tries its back ends in order, and the first that
// accepts the credentials determines the identity. Later back ends do not wait for one that hangs.
// Owned by the node; any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/auth/backend.h"

namespace warren::auth {

// The text of the error for a loopback user who connects from elsewhere.
inline constexpr char only_via_localhost[] = "user can only connect via localhost";

class Chain {
 public:
  // `loopback_users` may log in only from this machine.
  explicit Chain(std::vector<std::shared_ptr<Backend>> backends,
                 std::vector<std::string> loopback_users = {})
      : backends_(std::move(backends)), loopback_users_(std::move(loopback_users)) {}

  // The error lists the reasons of all back ends. It is 541 if any of theirs is, and otherwise 403.
  void authenticate(Credentials credentials, net::ConnectionInfo connection,
                    LoginCallback done) const;
  // The same. After an error, `is_rejected` says whether any back end has found the credentials
  // wrong, although another may have failed.
  using DetailedCallback = std::function<void(Result<Identity>, bool is_rejected)>;
  void authenticate_in_detail(Credentials credentials, net::ConnectionInfo connection,
                              DetailedCallback done) const;
  // Whether any back end is.
  bool is_hanging() const;
  // As Backend::stop().
  void stop() const;
  void clear_cache() const;

 private:
  struct Attempt;

  void try_backend(std::size_t index, const std::shared_ptr<Attempt>& attempt) const;
  Result<Identity> check_identity(Identity identity, const net::ConnectionInfo& connection) const;

  const std::vector<std::shared_ptr<Backend>> backends_;
  const std::vector<std::string> loopback_users_;
};

}  // namespace warren::auth
