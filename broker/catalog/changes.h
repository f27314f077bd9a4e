// Changes: the definitions in which two snapshots differ. It costs what has changed, not what there
// is. Pure: any thread. Its pointers live as long as both snapshots.
#pragma once

#include <vector>

#include "broker/catalog/snapshot.h"

namespace warren::catalog {

// Null where it is absent. Both may be equal: something was set to what it was.
template <typename Item>
struct Change {
  const Item* was = nullptr;
  const Item* is = nullptr;

  const Item& item() const { return is != nullptr ? *is : *was; }
};

// Each in no order. A queue that was deleted and declared again is two changes.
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
};

Changes changes_between(const Snapshot& before, const Snapshot& after);

}  // namespace warren::catalog
