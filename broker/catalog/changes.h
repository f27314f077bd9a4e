// Changes: the definitions that differ between two snapshots. The cost is proportional to the
// changes, not to the size of the catalog. Pure: any thread. Its pointers are valid as long as both
// snapshots exist.
#pragma once

#include <vector>

#include "broker/catalog/snapshot.h"

namespace warren::catalog {

// A pointer is null if the item is absent from that snapshot. The two items may be equal, if a
// definition was set to its existing value.
template <typename Item>
struct Change {
  const Item* was = nullptr;
  const Item* is = nullptr;

  const Item& item() const { return is != nullptr ? *is : *was; }
};

// The lists are unordered. A queue that was deleted and declared again is two changes.
struct Changes {
  std::vector<Change<VhostInfo>> vhosts;
  std::vector<Change<UserInfo>> users;
  std::vector<Change<PermissionInfo>> permissions;
  std::vector<Change<TopicPermissionInfo>> topic_permissions;
  std::vector<Change<LimitInfo>> limits;
  std::vector<Change<PolicyInfo>> policies;
  std::vector<Change<ParameterInfo>> parameters;
  std::vector<Change<ExchangeInfo>> exchanges;
  std::vector<Change<QueueInfo>> queues;
  std::vector<Change<BindingInfo>> bindings;
  std::vector<Change<TopicRecord>> topics;
};

Changes changes_between(const Snapshot& before, const Snapshot& after);

}  // namespace warren::catalog
