// RejectingQueues: tells which queues refuse messages when they are full (reject-publish). It
// caches the answers for one catalog, because each needs the queue's policies. A part of
// SessionCommands; pure.
#pragma once

#include <map>
#include <memory>

#include "broker/base/ids.h"
#include "broker/catalog/snapshot.h"

namespace warren::queue_group {

// False for a queue that does not exist.
bool rejects_when_full(const catalog::Snapshot& catalog, QueueId queue);

class RejectingQueues {
 public:
  void set_catalog(std::shared_ptr<const catalog::Snapshot> catalog);
  bool contains(QueueId queue);

 private:
  std::shared_ptr<const catalog::Snapshot> catalog_;
  std::map<QueueId, bool> known_;
};

}  // namespace warren::queue_group
