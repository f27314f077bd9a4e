// AutoDelete: reports an auto-delete queue that has lost its consumers, again and again until it is
// sealed or has a consumer. One deletion can fail: it may find no quorum, or the queue may still be
// waiting for a session or have a delayed or prepared message. Owned by a Dispatcher; pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/ids.h"

namespace warren::queue {

struct DispatchContext;
struct QueueRecord;

class AutoDelete {
 public:
  explicit AutoDelete(DispatchContext& context) : context_(context) {}

  // Checks the queue after each attach grace period. Ignores a queue that is not auto-delete.
  // REQUIRES: the queue has lost its consumers.
  void watch(QueueId id);
  // The same for a new leader, to which the queue's consumers have yet to come back.
  void watch_after_failover(const QueueRecord& record);

  // These tell something only about a queue without consumers. A watched queue is deleted unless a
  // consumer comes. It is abandoned if its last report had nothing to wait for.
  bool is_watched(QueueId id) const { return watched_.contains(id); }
  bool is_abandoned(QueueId id) const { return is_watched(id) && watched_.at(id); }

  std::optional<BootTime> next_deadline() const {
    return checks_.empty() ? std::nullopt : std::optional(checks_.begin()->first);
  }
  void tick();
  void clear();

 private:
  void check_after(Milliseconds delay, QueueId id);

  DispatchContext& context_;
  std::map<QueueId, bool> watched_;                // true: it is abandoned
  std::set<std::pair<BootTime, QueueId>> checks_;  // one for each watched queue
};

}  // namespace warren::queue
