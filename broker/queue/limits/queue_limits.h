// QueueLimits: decides when the leader checks a queue's max-length, message TTL and x-expires.
// Checks run after waiting consumers were served, so that a message with a TTL of 0 is delivered,
// and a message that is consumed at once does not count against max-length. Owned by a Dispatcher;
// pure. docs/internals/decisions/0007-limits-of-queues.md.
#pragma once

#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/deadlines.h"
#include "broker/queue/handout.h"
#include "broker/queue/limits/message_drops.h"
#include "broker/queue/limits/message_ttl.h"
#include "broker/queue/limits/queue_expiry.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;

class QueueLimits {
 public:
  class PerQueue {
    friend class QueueLimits;
    bool check_requested_ = false;
  };

  explicit QueueLimits(DispatchContext& context);
  QueueLimits(const QueueLimits&) = delete;
  QueueLimits& operator=(const QueueLimits&) = delete;

  MessageDrops& drops() { return drops_; }
  MessageTtl& ttl() { return ttl_; }
  QueueExpiry& expiry() { return expiry_; }

  // True if the queue has a max-length, or messages that can expire.
  static bool limits_messages(const QueueRecord& record) {
    return record.settings->limits_length() || record.messages.dated() > 0;
  }
  // Starts to enforce the queue's limits, if it has any. For `slack` see QueueExpiry::watch().
  void watch(const QueueRecord& record, Milliseconds slack = {});
  // The queue is checked at the end of the next poll in which it has been served.
  void request_check(DispatchQueue& queue);
  // Runs a requested check now, so that a new consumer or get does not receive an excess message.
  void check_before_request(DispatchQueue& queue);
  bool has_work() const { return !to_check_.empty(); }

  void on_created(QueueId id);
  void on_configured(QueueId id);
  void on_removed(DispatchQueue& queue);
  // Call it after all effects of applied entries.
  void end_apply();
  // Call these before and after queues are served.
  void begin_poll(Poll& out);
  void end_poll(Poll& out);

  std::optional<BootTime> next_deadline() const {
    return earliest_of({ttl_.next_deadline(), expiry_.next_deadline()});
  }
  void tick();
  void clear();

 private:
  void check(DispatchQueue& queue, const QueueRecord& record, Needs& needs);
  void resume_throttled();

  DispatchContext& context_;
  MessageDrops drops_;
  MessageTtl ttl_;
  QueueExpiry expiry_;
  std::vector<QueueId> to_check_;
};

}  // namespace warren::queue
