// PartitionGrants: how many partitions of each topic a client is known to have access to, so that
// a message to the topic's exchange does not cost a check of each. Owned by Permissions; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "broker/auth/authorizer.h"
#include "broker/base/clock.h"
#include "broker/catalog/topics/topic_table.h"

namespace warren::service {

class PartitionGrants {
 public:
  struct Progress {
    std::uint32_t granted = 0;  // the partitions below this number
    // For an external authorizer: when the last one was granted, and by which.
    BootTime granted_at{0};
    std::uint64_t generation = 0;
  };

  // A topic gets a new record whenever its partitions change, and so starts again at 0.
  Progress& of(const catalog::TopicTable& table, const catalog::TopicRecord& topic,
               auth::Access access) {
    if (known_.size() > max_count) known_.clear();
    Known& known = known_[{topic.id, access}];
    if (known.record != &topic || known.lifetime.expired())
      known = {&topic, table.by_id.find_shared({topic.vhost, topic.id}), {}};
    return known.progress;
  }

 private:
  static constexpr std::size_t max_count = 1024;

  // Locking the weak pointer would make all reactors write to one counter.
  struct Known {
    const catalog::TopicRecord* record = nullptr;
    std::weak_ptr<const void> lifetime;
    Progress progress;
  };

  std::map<std::pair<catalog::TopicId, auth::Access>, Known> known_;
};

}  // namespace warren::service
