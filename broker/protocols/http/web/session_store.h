// SessionStore: the sessions of the web UI. A session is the user's credentials, encrypted with a
// key that only the browser's cookie has. Each request logs in with them again, so a session never
// has more rights than its password or token.
//
// Sessions are internal parameters of the catalog, and therefore valid on all nodes. A session that
// the catalog does not have is kept in this node's memory, because operators must be able to sign
// in without a quorum. Owned by ApiState; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/auth/credentials.h"
#include "broker/catalog/commands/metadata_commands.h"
#include "broker/catalog/snapshot.h"

namespace warren::http {

constexpr catalog::Level shared_sessions_level{3};

struct Session {
  std::string user;
  auth::Credentials credentials;
  std::uint64_t expires_at_ms = 0;
  std::optional<CatalogIndex> verified_at;  // as in auth::Identity
};

class SessionStore {
 public:
  static constexpr std::size_t max_sessions = 1024, max_per_user = 64;

  struct Created {
    std::string key;
    catalog::PutParameter share;  // makes the session valid on all nodes
  };
  Created create(const catalog::Snapshot& catalog, const Session& session);
  // Call it once `share` is committed.
  void on_shared(const std::string& key);
  // Returns nothing if the session is unknown or has ended.
  std::optional<Session> find(const catalog::Snapshot& catalog, const std::string& key,
                              std::uint64_t now_ms);

  // These end sessions on this node at once, and return the commands that end them on the others.
  using Removals = std::vector<catalog::DeleteParameter>;
  Removals end(const catalog::Snapshot& catalog, const std::string& key);
  // Ends the expired sessions, and others if one more of `user` would exceed a limit.
  Removals make_room(const catalog::Snapshot& catalog, const std::string& user,
                     std::uint64_t now_ms);

 private:
  void remove(const catalog::Snapshot& catalog, const std::string& name, Removals& removals);

  // Records by parameter name. An empty record hides one that the catalog still has.
  std::map<std::string, std::string> local_;
};

}  // namespace warren::http
