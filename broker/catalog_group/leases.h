// Leases: the catalog leader's side of routing leases (routing_lease.h). It decides when every node
// that may be routing has a definition. Pure: time is an argument.
#pragma once

#include <map>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"

namespace warren::catalog_group {

class Leases {
 public:
  explicit Leases(Milliseconds duration) : duration_(duration) {}

  // This node leads from now on; leases that its predecessor granted are unknown.
  void begin_term(BootTime now) { unknown_until_ = now + duration_; }
  // It was asked for before now, so it ends before this one would.
  void grant(NodeId node, BootTime now) { holders_[node].until = now + duration_; }
  // Every reactor of the node routes by that catalog. True in any term, so it may come early.
  void applied(NodeId node, CatalogIndex index);

  // `nodes`: all that live. May the answer to a definition applied at `index` go?
  bool reached(CatalogIndex index, BootTime now, const std::vector<NodeId>& nodes) const;
  // The catalog of each has passed it, and so has `own`.
  CatalogIndex floor(CatalogIndex own, const std::vector<NodeId>& nodes) const;

 private:
  struct Holder {
    BootTime until{0};
    CatalogIndex applied;  // at most. After a restart it gets no lease before it is there again
    CatalogIndex told;     // last
  };
  Holder holder(NodeId node) const;

  Milliseconds duration_;
  BootTime unknown_until_{0};
  std::map<NodeId, Holder> holders_;
};

}  // namespace warren::catalog_group
