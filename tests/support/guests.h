// Guests: an Authenticator of three users, whose passwords are their names. Any thread.
#pragma once

#include "broker/service/authenticator.h"

namespace warren::tests {

struct Guests final : service::Authenticator {
  Result<service::User> authenticate(const catalog::Snapshot&,
                                     const service::Credentials& credentials,
                                     std::string_view) override {
    if (credentials.user == "guest" && credentials.password == "guest")
      return service::User{"guest", {"administrator"}};
    if (credentials.user == "limited" && credentials.password == "limited")
      return service::User{"limited", {}};
    if (credentials.user == "stand-in" && credentials.password == "stand-in")
      return service::User{"stand-in", {"impersonator"}};
    return fail(ReplyCode::access_refused, "wrong password");
  }
};

}  // namespace warren::tests
