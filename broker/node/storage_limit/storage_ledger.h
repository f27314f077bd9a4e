// StorageLedger: decides from the nodes' reports how many more bytes this node may admit for each
// vhost with a storage limit. Owned by StorageWatch; pure: time is an argument.
// docs/internals/decisions/0045-pauses-and-storage-limits.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/catalog/controls/storage_limit.h"
#include "broker/service/storage_limit/storage_accounts.h"
#include "proto/cluster.pb.h"

namespace warren {

// One query of all responsive nodes.
struct StorageRound {
  CatalogIndex index;  // of the catalog that has these limits and groups
  catalog::StorageLimits limits;
  std::vector<GroupId> groups;  // the queue groups, and the local group of each living node
  std::vector<proto::StoredBytesReply> replies;
  std::vector<NodeId> unanswered;
};

class StorageLedger {
 public:
  // One measurement admits at most this share of the limit, but at least `min_step_bytes`. This
  // bounds how far nodes that publish at the same time can exceed the limit together.
  static constexpr std::uint64_t steps_per_limit = 20, min_step_bytes = 256u << 10;
  // For how long publishes wait while undecided publishes take up the rest of the limit.
  static constexpr Milliseconds undecided_patience{1000};
  // For how long they wait for every group's leader to report on a new limit, or after a start.
  // Decided publishes also stay charged for this long while a group has no leader.
  static constexpr Milliseconds report_patience{3000};

  explicit StorageLedger(NodeId self) : self_(self) {}

  service::StorageAccounts::Allowances add(const StorageRound& round, BootTime now);

 private:
  struct Vhost {
    CatalogIndex limited_at;  // at this index or before
    BootTime first_round{0};
    bool is_reported = false;
    std::optional<BootTime> without_room_since;
  };
  struct Totals {
    std::uint64_t stored = 0;
    std::uint64_t unmeasured = 0;  // admitted by any node, and perhaps not in `stored`
    std::uint64_t admitted_here = 0;
  };

  bool awaits_election(const StorageRound& round, BootTime now);
  // Returns false if a group may have stored more than its last report says.
  bool add_groups(const StorageRound& round);
  void add_publishes(const StorageRound& round, bool is_current,
                     std::map<std::string, Totals>& totals);
  bool have_leaders_reported(const StorageRound& round, CatalogIndex since) const;
  static service::StorageAllowance decide(Vhost& vhost, std::uint64_t limit, const Totals& totals,
                                          BootTime now);

  const NodeId self_;
  std::map<GroupId, proto::GroupBytes> groups_;  // the latest report of each
  std::optional<BootTime> leaderless_since_;     // since when some group has had no leader's report
  std::map<std::string, Vhost> vhosts_;
  // For each node that answered the last round, and each vhost: the decided bytes that the next
  // round is certain to see.
  std::map<NodeId, std::map<std::string, std::uint64_t>> measured_;
};

}  // namespace warren
