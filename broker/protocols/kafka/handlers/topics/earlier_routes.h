// EarlierRoutes: finds the alternate and dead-letter exchanges that name a topic before it exists.
// They were declared without a permission on its partitions. It is used within one task. Pure.
// docs/internals/decisions/0064-a-topic-is-one-object.md.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/catalog/snapshot.h"
#include "broker/config/auth/auth_settings.h"

namespace warren::kafka {

// True if some users' permissions may not be in the catalog.
bool has_external_users(const config::AuthSettings& settings);

class EarlierRoutes {
 public:
  // The arguments outlive it.
  EarlierRoutes(const catalog::Snapshot& catalog, const std::string& vhost, bool has_external_users)
      : catalog_(catalog), vhost_(vhost), has_external_users_(has_external_users) {}

  // Error: 406 if the topic would get messages from a user who may not write to it.
  // Sets `checked_sources`, so that the catalog notices a route that is declared meanwhile.
  Result<void> check(catalog::CreateTopic& topic);

 private:
  struct Source {
    std::string_view kind, name;
  };
  using ByTarget = std::map<std::string, std::vector<Source>>;

  ByTarget find_all() const;

  const catalog::Snapshot& catalog_;
  const std::string& vhost_;
  const bool has_external_users_;
  bool has_checked_ = false;
  std::optional<ByTarget> routes_;  // found at the first check that needs them
};

}  // namespace warren::kafka
