// Commands to the catalog group about vhosts and users: who may do what, and how much of it. Pure
// values: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace warren::catalog {

struct PutVhost {
  std::string name, description;
  std::optional<bool> tracing = {};  // none: as it is; of a new one off
};
struct DeleteVhost {
  std::string name;
};
struct PutUser {
  std::string name, password_hash, hashing_algorithm;
  std::vector<std::string> tags;
  // From `scram_level` on. If it is empty, the user keeps its keys only if it keeps its hash.
  std::string scram_keys{};
  // Level 6. The password that this command replaces stays valid until then, in ms since 1970. If
  // it replaces none, this is the new end of the user's old password.
  std::optional<std::uint64_t> keep_old_until_ms{};
};
struct DeleteUser {
  std::string name;
};

// Regular expressions, searched for in names; the empty one allows nothing.
struct PutPermission {
  std::string vhost, user, configure, write, read;
  // From level 6 on. Unless it is empty, the command is refused if the present three patterns are
  // not these. A missing permission counts as three empty patterns.
  std::vector<std::string> expected{};

  // The revocation of the last Kafka grant deletes the permission, which a grant may have created.
  bool deletes() const {
    return !expected.empty() && configure.empty() && write.empty() && read.empty();
  }
};
struct DeletePermission {
  std::string vhost, user;
};
// The same for the routing keys of one topic exchange. A user without any for an exchange may use
// all of its keys.
struct PutTopicPermission {
  std::string vhost, user, exchange, write, read;
};
struct DeleteTopicPermission {
  std::string vhost, user;
  std::optional<std::string> exchange;  // none: for all exchanges
};

// "max-connections" and "max-queues" of a vhost, "max-connections" and "max-channels" of a user.
enum class LimitOf : std::uint8_t { vhost = 0, user = 1 };
struct PutLimit {
  LimitOf of = LimitOf::vhost;
  std::string owner, limit;
  std::int64_t value = -1;  // below 0: none
};
struct DeleteLimit {
  LimitOf of = LimitOf::vhost;
  std::string owner, limit;
};

}  // namespace warren::catalog
