// Redeclarations: decides which declares and binds this node answers from its own catalog, without
// a log entry. It sits beside the node's single catalog session, and sees the commands of all
// reactors. Owned by cluster::Sessions; pure.
// docs/internals/decisions/0002-answers-wait-for-lease-holders.md has the argument.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/catalog_group/marked_keys.h"

namespace warren::catalog_group {

class Redeclarations {
 public:
  // Returns the outcome of a command that changes nothing, and whose objects every node routes by.
  // Any other command must go through the log. `catalog` is the last `after` of on_catalog().
  std::optional<catalog::Outcome> answer(const catalog::Command& command,
                                         const catalog::Snapshot& catalog, bool has_lease) const;

  void on_catalog(const catalog::Snapshot& before, const catalog::Snapshot& after);
  // No node will route by a catalog that is older than `index`.
  void on_floor(CatalogIndex index) { changed_.reach(index); }
  // The session sends the command after all earlier ones. Returns its number for on_outcome().
  std::uint64_t on_sent(const catalog::Command& command);
  // Not for a command that has timed out, because it may still take effect.
  void on_outcome(std::uint64_t number, const catalog::Outcome& outcome);

 private:
  MarkedKeys<CatalogIndex> changed_;    // objects that some node may not have yet
  MarkedKeys<std::uint64_t> removing_;  // objects that this node's pending commands may remove
  std::uint64_t sent_ = 0;
};

}  // namespace warren::catalog_group
