// LevelKeeper: decides on the catalog's leader when the cluster's level rises (catalog/levels.h),
// so that no program is ever given what it cannot read. Two steps:
//   1. Every node says that its program reads the level, and it is time: an operator wants it, or
//      all nodes have run such programs for a day. Each then marks its store, and a program that
//      cannot read the level refuses a marked one.
//   2. Every store is marked: the level is committed, and may be written from then on.
// A mark outlasts its node's process and the leader: who leads next goes on with the rise. Pure;
// one at a time, on the catalog's reactor. Owned by Registrar.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/catalog/snapshot.h"

namespace warren::cluster {

using catalog::Level;

// A node that tells none runs the released program.
inline Level level_told(std::uint32_t told) {
  return std::max(Level(told), catalog::released_level);
}

// What a node says of itself in its lease requests.
struct LevelReport {
  Level reads = catalog::released_level;   // its program
  Level marked = catalog::released_level;  // its store
  bool settled = false;                    // no older program had the store for a day
};

class LevelKeeper {
 public:
  void begin_term() { *this = LevelKeeper(); }  // what former leaders heard is unknown
  void report(NodeId node, const LevelReport& report, BootTime now);
  // It registered anew, perhaps with another store.
  void forget(NodeId node) { heard_.erase(node); }

  // An operator asks for that level. Answers with the nodes that stand in the way, each with its
  // reason; then the wish is forgotten.
  std::vector<std::string> wish(Level level, const catalog::Snapshot& catalog, BootTime now);

  // Zero: nothing.
  struct Step {
    Level mark;   // every store is to be marked for it
    Level raise;  // to be committed
    bool operator==(const Step&) const = default;
  };
  Step next(const catalog::Snapshot& catalog, BootTime now) const;

 private:
  struct Heard {
    LevelReport report;
    BootTime at;
  };
  const Heard* find(NodeId node) const;
  Level surely_reads(NodeId node, BootTime now) const;

  std::map<NodeId, Heard> heard_;
  Level wish_;
};

}  // namespace warren::cluster
