// CatalogObserver: learns what each command changes, whereas a published snapshot may cover many
// commands. Called on the catalog replica's reactor; outlives the replica.
#pragma once

#include <memory>

#include "broker/base/ids.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"

namespace warren::catalog {
class Catalog;
}

namespace warren::catalog_group {

class CatalogObserver {
 public:
  virtual ~CatalogObserver() = default;

  // The node whose commands are reported; empty: nothing is reported. The leader's own commands are
  // reported by the replica that leads. So one node of the cluster reports each command.
  virtual NodeId observed_node() const = 0;
  virtual void on_applied(const catalog::Command& command,
                          std::shared_ptr<const catalog::Snapshot> before,
                          std::shared_ptr<const catalog::Snapshot> after) = 0;
  // Called after every node's commands, whichever node is observed.
  virtual void on_any_command(const catalog::Catalog& after) = 0;
};

}  // namespace warren::catalog_group
