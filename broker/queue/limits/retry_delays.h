// RetryDelays: x-delayed-retry on the leader. A requeued message keeps its position, but is not
// delivered before the time that QueueRecord::retries gives. Owned by a Dispatcher; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/deadlines.h"
#include "broker/queue/limits/queue_limits.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;

class RetryDelays {
 public:
  struct Delayed {
    Stamp due;
    std::uint32_t size = 0;  // bytes of the body
  };

  // The messages of one queue that wait for their retry. Cursors skip them.
  class PerQueue {
   public:
    bool contains(Ordinal ordinal) const {
      return !messages_.empty() && messages_.contains(ordinal);
    }
    std::size_t size() const { return messages_.size(); }
    std::uint64_t bytes() const { return bytes_; }
    const std::map<Ordinal, Delayed>& messages() const { return messages_; }
    const std::set<std::pair<Stamp, Ordinal>>& by_due() const { return by_due_; }

   private:
    friend class RetryDelays;
    std::map<Ordinal, Delayed> messages_;
    std::set<std::pair<Stamp, Ordinal>> by_due_;
    std::uint64_t bytes_ = 0;
    std::optional<BootTime> deadline_;
  };

  RetryDelays(DispatchContext& context, QueueLimits& limits) : context_(context), limits_(limits) {}

  // Returns false if the message does not have to wait. REQUIRES: it exists and is not checked out.
  bool delay_retry(DispatchQueue& queue, const QueueRecord& record, Ordinal ordinal);
  // For a new leader: delays all messages whose time has not come.
  void restore(const QueueRecord& record);
  // Forgets the delay of a message that was removed or claimed, if it has one.
  void cancel(DispatchQueue& queue, Ordinal ordinal);
  // Makes a message ready now, if it waits.
  void end_wait(DispatchQueue& queue, Ordinal ordinal);
  void on_removed(DispatchQueue& queue);

  std::optional<BootTime> next_deadline() const { return deadlines_.next(); }
  // Makes the messages ready whose delay is over.
  void tick();
  void clear() { deadlines_.clear(); }

 private:
  void update_deadline(DispatchQueue& queue);

  DispatchContext& context_;
  QueueLimits& limits_;
  Deadlines deadlines_;
};

}  // namespace warren::queue
