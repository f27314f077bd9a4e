// Who this node is, which cluster it belongs to, and how it lives there. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/catalog/command.h"
#include "broker/cluster/formation.h"
#include "broker/peers/wire.h"

namespace warren::cluster {

struct MemberConfig {
  ConfiguredNode self;  // its name and advertised address
  DiskId disk;
  std::uint64_t process = 0;  // drawn at its start: tells it from a copy
  std::vector<ConfiguredNode> configured;
  std::vector<std::string> seeds;  // addresses of a cluster to join; a name may stand for many
  catalog::Description description;
  bool force_found = false;  // see Formation
  catalog::Found found;      // for a cluster that it founds; the id and the nodes are filled in
  Milliseconds lease_renewal{500};
  Milliseconds dead_silent{60000};  // a node that is silent for so long is dead
};

// What Founding has found.
struct Belonging {
  std::uint64_t cluster_id = 0;
  std::string cluster_name;
  raft::MemberId member;                           // of the catalog
  std::vector<Founder> founders;                   // empty: this node joined later
  catalog::Level level = catalog::released_level;  // that all founders can read
  std::vector<peers::PeerAddress> addresses;       // until the catalog tells them
  std::optional<catalog::Recover> recovery;        // the last that this node took part in
};

}  // namespace warren::cluster
