#include "broker/protocols/http/definitions/well_known_password.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/auth/well_known_logins.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/definitions/definition_json.h"

namespace warren::http {

std::string withhold_well_known_password(const catalog::Snapshot& catalog,
                                         std::span<const std::string> loopback_users,
                                         boost::json::object& user) {
  const std::string name = json_util::text_at(user, "name");
  if (!auth::is_well_known_login(name, json_util::text_at(user, "password_hash"),
                                 json_util::text_at(user, "hashing_algorithm")) ||
      std::ranges::count(loopback_users, name) != 0)
    return {};
  const catalog::UserInfo* known = catalog.user(name);
  if (known != nullptr &&
      auth::is_well_known_login(name, known->password_hash, known->hashing_algorithm))
    return {};
  const bool has_password = known != nullptr && !known->password_hash.empty();
  user["password_hash"] = has_password ? known->password_hash : "";
  if (has_password) user["hashing_algorithm"] = known->hashing_algorithm;
  user.erase(scram_keys_member);
  return fmt::format(
      "user '{0}' {1}, because every host could log in with the well-known one that it has at the "
      "source. If clients use this user, run 'warrenctl change_password {0}'",
      name, has_password ? "keeps its present password" : "is imported without a password");
}

}  // namespace warren::http
