// This node's identity, the cluster that it belongs to, and its membership settings. Plain values.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/cluster/membership/formation.h"
#include "broker/peers/wire.h"

namespace warren::cluster {

struct DiskSpace {
  std::uint64_t total_bytes = 0, free_bytes = 0;  // both 0 if unknown
};

// See bootstrap_vote.h. The functions are called on the main thread.
struct VoteConfig {
  std::uint32_t needed = 0;  // 0: the node does not vote
  std::string stored;        // the last argument of `store`, from an earlier start
  std::function<Result<void>(const std::string&)> store;
};

struct MemberConfig {
  ConfiguredNode self;  // its name and advertised address
  DiskId disk;
  std::uint64_t process = 0;  // random per start; distinguishes the node from a clone
  std::vector<ConfiguredNode> configured;
  std::vector<std::string> seeds;  // addresses of a cluster to join; a name may resolve to many
  catalog::Description description;
  bool force_found = false;  // see Formation
  catalog::Found found;      // settings for a new cluster; the id and the nodes are filled in later
  Milliseconds lease_renewal{500};
  Milliseconds balance_patience{1'800'000};  // a change of size counts once it has lasted this long
  std::function<DiskSpace()> disk_space;     // of the data directory; any thread; may be empty
  VoteConfig votes{};
  std::string first_scram_keys{};  // for the password hash in `found`
};

// The result of Bootstrap.
struct Belonging {
  std::uint64_t cluster_id = 0;
  std::string cluster_name;
  raft::MemberId member;                           // this node in the catalog group
  std::vector<Founder> founders;                   // empty if this node joined later
  catalog::Level level = catalog::released_level;  // supported by all initial members
  std::vector<peers::PeerAddress> addresses;       // used until the catalog provides them
  std::optional<catalog::Recover> recovery;        // the last one that this node took part in
};

}  // namespace warren::cluster
