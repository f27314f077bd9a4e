// LocalLogin: lets whoever comes by the node's own socket act as one of the administrators, without
// a password. For that each request gets a login of this process, which no other process can know.
// Owned by node; any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/catalog/snapshot.h"

namespace warren::http {

class LocalLogin {
 public:
  LocalLogin();

  // Is that the password of requests that came by the socket?
  bool matches(std::string_view password) const;
  // For a request that concerns `vhost`; empty: all or none. `catalog` may be null.
  std::string authorization(const catalog::Snapshot* catalog, std::string_view vhost) const;

 private:
  std::string password_, hash_;
};

// The administrator who may do most there; empty: there is no administrator.
std::string local_user(const catalog::Snapshot& catalog, std::string_view vhost);

}  // namespace warren::http
