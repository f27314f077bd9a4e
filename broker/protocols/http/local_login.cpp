#include "broker/protocols/http/local_login.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <random>

#include "broker/auth/http_basic.h"
#include "broker/auth/password.h"

namespace warren::http {

LocalLogin::LocalLogin() {
  std::random_device random;
  for (int word = 0; word < 8; ++word)
    password_ += fmt::format("{:08x}", random());
  hash_ = auth::hash_password(password_);
}

bool LocalLogin::matches(std::string_view password) const {
  return password.size() == password_.size() && auth::verify_password(password, hash_);
}

std::string LocalLogin::authorization(const catalog::Snapshot* catalog,
                                      std::string_view vhost) const {
  return auth::format_basic({catalog ? local_user(*catalog, vhost) : std::string(), password_});
}

std::string local_user(const catalog::Snapshot& catalog, std::string_view vhost) {
  std::map<std::string, int> ranks;
  catalog.for_each_permission([&](const catalog::PermissionInfo& permission) {
    if (!vhost.empty() && permission.vhost != vhost) return;
    for (const std::string* may : {&permission.configure, &permission.write, &permission.read})
      ranks[permission.user] += may->empty() ? 0 : *may == ".*" ? 2 : 1;
  });
  std::string best;
  int best_rank = -1;
  catalog.for_each_user([&](const catalog::UserInfo& user) {
    if (std::ranges::find(user.tags, "administrator") == user.tags.end()) return;
    if (ranks[user.name] <= best_rank) return;
    best = user.name;
    best_rank = ranks[user.name];
  });
  return best;
}

}  // namespace warren::http
