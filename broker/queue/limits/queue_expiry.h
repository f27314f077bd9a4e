// QueueExpiry: x-expires. Reports queues that have been unused for that long in Poll::expired; the
// host deletes them. Use is also recorded in the log, so that the next leader continues the count.
// Owned by QueueLimits; pure.
#pragma once

#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/deadlines.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;

class QueueExpiry {
 public:
  class PerQueue {
    friend class QueueExpiry;
    std::optional<BootTime> deadline_;
    BootTime counted_from_{0};           // it can be later than the record says
    std::optional<Stamp> unused_since_;  // the last value requested for the record
    bool expired_ = false;               // it is in DispatchContext::pending
    bool reported_ = false;              // the host deletes it, unless a consumer comes first
  };

  explicit QueueExpiry(DispatchContext& context) : context_(context) {}

  // Sets the deadline from the record, or clears it if there is no x-expires. The last use may have
  // been up to `slack` later than the record says. Consumers always get the attach grace to return.
  void watch(const QueueRecord& record, Milliseconds slack);
  // Restarts the count, or stops it while the queue has consumers.
  void on_used(QueueId id, BootTime now);
  // As in RabbitMQ, declaring a quorum queue again does not restart its count.
  void on_declared(QueueId id, BootTime now);
  // Requests an update of QueueRecord::unused_since, unless it would change only a little.
  void record_use(DispatchQueue& queue, const QueueRecord& record);
  // The requested updates of QueueRecord::unused_since are applied once it is this late, or empty.
  Stamp requested_use(QueueId id) const;
  // The queue has moved here, and its record is now that of the former group.
  void on_arrived(QueueId id);
  // Whether this leader has reported the queue as expired, and nothing has kept it since.
  bool is_reported(QueueId id) const;

  std::optional<BootTime> next_deadline() const { return deadlines_.next(); }
  void tick();
  // Removes from `expired` the queues that were used after tick() reported them.
  void confirm(std::vector<QueueId>& expired);
  void clear_deadline(DispatchQueue& queue);
  void clear() { deadlines_.clear(); }

 private:
  DispatchContext& context_;
  Deadlines deadlines_;
};

}  // namespace warren::queue
