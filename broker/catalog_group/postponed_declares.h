// PostponedDeclares: decides whether a declare waits because it meets the local queue of a dying
// node: the name is free as soon as that node is dead. It sees the declares of all reactors, beside
// the node's one catalog session. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/done.h"
#include "broker/catalog/command.h"
#include "broker/catalog/snapshot.h"

namespace warren::catalog_group {

class PostponedDeclares {
 public:
  enum class Host : std::uint8_t { reached, silent, refuses };
  struct Declare {
    catalog::DeclareQueue command;
    Done<catalog::Outcome> done;
    BootTime deadline;
    BootTime until;  // the host refuses, or is back and may not have said yet that it is
  };

  // `dead_after`: so long a node refuses connections before it counts as dead.
  PostponedDeclares(NodeId self, Milliseconds dead_after, std::function<Host(NodeId)> look)
      : self_(self), dead_after_(dead_after), look_(std::move(look)) {}

  // True: it waits, and `done` was taken.
  bool postpone(const catalog::Command& command, Done<catalog::Outcome>& done,
                const catalog::Snapshot& catalog, BootTime now);
  // In their order. All of them by `never`.
  std::vector<Declare> take_due(const catalog::Snapshot& catalog, BootTime now);
  bool empty() const { return waiting_.empty(); }

 private:
  NodeId other_host_of(const catalog::DeclareQueue& command,
                       const catalog::Snapshot& catalog) const;

  const NodeId self_;
  const Milliseconds dead_after_;
  const std::function<Host(NodeId)> look_;
  std::vector<Declare> waiting_;
};

}  // namespace warren::catalog_group
