// Identity: a user whose credentials have been verified. A plain value: any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/auth/authorizer.h"
#include "broker/base/ids.h"

namespace warren::auth {

struct Identity {
  std::string name;
  std::vector<std::string> tags;
  // Null: the user is in the catalog, and so are its permissions. Otherwise the catalog's
  // permissions do not apply to this user, even if it has a user of the same name.
  std::shared_ptr<Authorizer> authorizer;
  // Since 1970. The user's connections are closed at that time.
  std::optional<std::uint64_t> expires_at_ms;
  // The catalog in which the user was found. Deleting it there ends its access, with or without an
  // authorizer. A user of the same name that is created later is a different user.
  std::optional<CatalogIndex> verified_at;
  // The client logged in with a token, which it may replace while it is connected.
  bool has_token = false;

  bool has_tag(std::string_view tag) const { return std::ranges::find(tags, tag) != tags.end(); }
};

}  // namespace warren::auth
