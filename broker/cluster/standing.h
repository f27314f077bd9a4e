// Standing: how this node stands in its cluster, for readers on any thread. It is there from the
// node's first moment; Founding, Member and Lanes write it.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/catalog/snapshot.h"

namespace warren::cluster {

class Standing {
 public:
  std::atomic<NodeId> self;                         // none: it has no cluster yet
  std::atomic<Incarnation> life;                    // none: between two
  std::atomic<BootTime> routes_until{BootTime(0)};  // its routing lease
  std::atomic<bool> serving{false};
  std::atomic<bool> drained{false};  // by an operator: it is to have no clients and lead nothing

  // The newest that is applied; null: none yet.
  std::shared_ptr<const catalog::Snapshot> catalog() const;
  void set_catalog(std::shared_ptr<const catalog::Snapshot> catalog);

  // Why it does not serve yet; empty: it waits for nothing. A new reason is logged.
  std::string waiting_for() const;
  void wait_for(std::string what);

  void set_leads(GroupId group, bool leads);
  // For a new queue: a group that this node leads and that has room, if any.
  std::optional<GroupId> best_group() const;

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const catalog::Snapshot> catalog_;
  std::string waiting_for_;
  std::vector<GroupId> led_;
};

}  // namespace warren::cluster
