// DispatchQueue: the leader's state of one queue. Its consumers, checkouts and cursors are shared
// by the parts of the dispatcher. Each part also keeps its own fields here, in a PerQueue that only
// it can change, so that one lookup finds everything. Owned by DispatchQueues; pure.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <set>

#include "broker/base/fifo.h"
#include "broker/base/ids.h"
#include "broker/base/lazy.h"
#include "broker/queue/delivery.h"
#include "broker/queue/dispatch/checkout_tracker.h"
#include "broker/queue/dispatch/checkouts.h"
#include "broker/queue/dispatch/consumer_admission.h"
#include "broker/queue/dispatch/consumer_takeover.h"
#include "broker/queue/dispatch/consumers.h"
#include "broker/queue/dispatch/dispatcher_config.h"
#include "broker/queue/index/message_levels.h"
#include "broker/queue/limits/queue_limits.h"
#include "broker/queue/limits/retry_delays.h"
#include "broker/queue/ordering/key_order.h"
#include "broker/queue/recovery/dispatch_marks.h"
#include "broker/queue/recovery/failover_hold.h"
#include "broker/queue/recovery/touch_bits.h"
#include "broker/queue/state/queue_record.h"
#include "broker/queue/stream/stream_readers.h"

namespace warren::queue {

// How far one priority level was delivered.
struct LevelCursor {
  // Messages below it are checked out, were returned or are held back (KeyOrder). The others were
  // not delivered in this term, but a session may have claimed them (Checkout::ahead).
  Ordinal cursor;
  Ordinal picked_end;   // above every message that a filtered consumer has taken
  Ordinal mark_asked;   // the mark once all requests are applied
  Ordinal reported;     // the last MarkChange::delivered
  Ordinal planned_end;  // above every proposed message
  // Messages below it were offered to waiting consumers. The others do not expire yet, or a message
  // with a TTL of 0 would never be delivered.
  Ordinal offered;
  std::optional<Ordinal> ceiling;  // the lowest mark that is requested and may not be applied yet

  LevelCursor(LevelNumber level, Ordinal mark_committed)
      : cursor(first_of(level)),
        picked_end(cursor),
        mark_asked(mark_committed),
        reported(cursor),
        planned_end(cursor),
        offered(cursor) {}
};

struct DispatchQueue {
  struct Get {
    SessionId session;
    GetRequest request;
  };

  QueueId id;
  bool active = false;  // DispatchQueues has scheduled it to be served
  Consumers consumers;
  Checkouts checkouts;
  // Returned messages below their level's cursor, and whether a client may have seen each.
  Lazy<std::map<Ordinal, bool>> returned;
  // Returned messages that the cursor has yet to reach, and that a client may have seen.
  Lazy<std::set<Ordinal>> seen_ahead;
  std::map<LevelNumber, LevelCursor> levels;  // created on first use
  Lazy<Fifo<Get, 8 * sizeof(Get)>> gets;
  Lazy<std::list<SessionId>> freezers;  // of proposed purges, seals and changes, in log order

  Lazy<RetryDelays::PerQueue> retries;
  CheckoutTracker::PerQueue settling;
  ConsumerAdmission::PerQueue admission;
  DispatchMarks::PerQueue marks;
  TouchBits::PerQueue touches;
  FailoverHold::PerQueue hold;
  Lazy<StreamReaders::PerQueue> readers;
  Lazy<KeyOrder> order;
  QueueLimits::PerQueue limits;
  MessageDrops::PerQueue drops;
  MessageTtl::PerQueue ttl;
  Lazy<QueueExpiry::PerQueue> expiry;
  ConsumerTakeover::PerQueue takeover;

  // While true, it is not known which messages are ready.
  bool stopped() const { return hold.is_on() || !freezers->empty(); }
  bool may_drop() const { return hold.may_drop() && freezers->empty(); }
  bool may_admit() const { return hold.may_admit() && freezers->empty(); }
  // True if a consumer or a get is waiting for a message.
  bool waited_for() const {
    return consumers.anyone_waits() || !gets->empty() || consumers.resting(Rest::commit) > 0;
  }
  // A new cursor starts with the record's mark. `record` is null if the queue does not exist yet.
  LevelCursor& level(LevelNumber number, const QueueRecord* record) {
    auto it = levels.find(number);
    if (it != levels.end()) return it->second;
    Ordinal committed =
        record == nullptr ? first_of(number) : record->messages.mark(number).committed;
    return levels.try_emplace(number, number, committed).first->second;
  }
  Ordinal cursor(LevelNumber number) const {
    auto it = levels.find(number);
    return it == levels.end() ? first_of(number) : it->second.cursor;
  }
  bool passed(Ordinal ordinal) const { return ordinal < cursor(level_of(ordinal)); }
  // True if the message is checked out, is reserved or waits for a retry.
  bool is_unavailable(const Message& message) const {
    return checkouts.find(message.id) != nullptr || retries->contains(message.ordinal) ||
           hold.is_reserved(message.ordinal);
  }

  // Makes a message ready again at its original position. `seen`: a client may have seen it.
  void came_back(Ordinal ordinal, bool seen, const DispatcherConfig& config) {
    if (passed(ordinal))
      returned.edit()[ordinal] = seen;
    else if (seen)
      seen_ahead.edit().insert(ordinal);
    if (consumers.selective()) consumers.came_back(ordinal, config);
  }
  // Takes a message out of order. Returns true if a client may have seen it in this term.
  bool pick(Ordinal ordinal) {
    if (hold.unreserve(ordinal)) return true;
    if (!returned->empty())
      if (const auto back = returned.edit().extract(ordinal)) return back.mapped();
    return erase_key(seen_ahead, ordinal);
  }
  // Frees the memory kept for further deliveries, if there is no consumer and no checkout.
  void shrink_if_idle() {
    if (consumers.empty() && checkouts.empty()) checkouts = Checkouts();
    if (consumers.empty() && order->lines.empty()) order.reset();
  }
};

// True if the committed mark covers the message, so that a later leader flags it as redelivered.
inline bool may_hand_out(const DispatcherConfig& config, const DispatchQueue& queue,
                         const QueueRecord& record, Ordinal ordinal) {
  if (config.local) return true;
  if (ordinal >= record.messages.mark(level_of(ordinal)).committed) return false;
  if (!queue.marks.is_lowering()) return true;
  const auto level = queue.levels.find(level_of(ordinal));
  return level == queue.levels.end() || !level->second.ceiling || ordinal < *level->second.ceiling;
}

}  // namespace warren::queue
