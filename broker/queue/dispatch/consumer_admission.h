// ConsumerAdmission: registers and cancels consumers and accepts gets. It decides whether a request
// is admitted, has to wait, or is refused because the queue is gone or in exclusive use. Answers go
// to DispatchContext::pending. Owned by a Dispatcher; pure. Features §4.7.
#pragma once

#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/lazy.h"
#include "broker/queue/delivery.h"
#include "broker/queue/dispatch/consumers.h"
#include "broker/queue/dispatch/filtered_consumers.h"
#include "broker/queue/handout.h"
#include "broker/queue/limits/auto_delete.h"
#include "broker/queue/limits/queue_limits.h"
#include "broker/queue/recovery/dispatch_marks.h"
#include "broker/queue/recovery/touch_bits.h"
#include "broker/queue/stream/stream_readers.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;

class ConsumerAdmission {
 public:
  class PerQueue {
   public:
    bool has_waiting() const { return !waiting_->empty(); }
    bool has_unanswered() const { return !unanswered_.empty(); }

   private:
    friend class ConsumerAdmission;
    struct Waiting {
      SessionId session;
      Consumer consumer;
    };
    Lazy<std::vector<Waiting>> waiting_;  // not admitted yet
    // Admitted, but not answered until the next leader would wait for their session.
    std::vector<std::pair<SessionId, ConsumerNumber>> unanswered_;
    bool consumed_requested_ = false;  // Needs::consumed
  };

  struct Parts {
    DispatchMarks& marks;
    TouchBits& touches;
    QueueLimits& limits;
    AutoDelete& auto_delete;
    StreamReaders& readers;
    FilteredConsumers& filtered;
  };

  ConsumerAdmission(DispatchContext& context, const Parts& parts)
      : context_(context),
        marks_(parts.marks),
        touches_(parts.touches),
        limits_(parts.limits),
        auto_delete_(parts.auto_delete),
        readers_(parts.readers),
        filtered_(parts.filtered) {}

  // --- Requests. REQUIRES: the session is attached.
  void add_consumer(SessionId session, const Consumer& consumer);
  // Returns the consumer's queue, or QueueId() if it was not admitted.
  QueueId cancel_consumer(SessionId session, ConsumerNumber number);
  void add_get(SessionId session, const GetRequest& request);
  // Registers a consumer that an attaching session claims. `queue` is null if it is gone.
  void restore_consumer(DispatchQueue* queue, SessionId session, const Claim& claim,
                        ClaimReply& reply);

  // Admits waiting consumers if the queue allows it by now.
  void admit_waiting(DispatchQueue& queue);
  // Admits waiting consumers and schedules the queue, after something that stopped it has ended.
  void resume(DispatchQueue& queue);
  // Answers the admitted consumers that can be answered by now.
  void answer_consumers(DispatchQueue& queue, Poll& out);

  // The consumer's checkouts stay with its session. Destroys `state`.
  void remove_consumer(DispatchQueue& queue, ConsumerState& state);
  // Drops the session's open requests. Its next stream repeats those that it still wants.
  void forget_requests(DispatchQueue& queue, SessionId session);
  // Removes a consumer and tells its session, with `verdict` if it has had no answer yet. Its
  // checkouts stay. Destroys `state`.
  void evict(DispatchQueue& queue, ConsumerState& state, ConsumeVerdict verdict);
  // For a sealed or removed queue. Checkouts stay, because their settles still arrive.
  void cancel_all(DispatchQueue& queue);

 private:
  bool may_admit(DispatchQueue& queue);
  Seniority next_seniority(QueueId queue);
  void admit(DispatchQueue& queue, SessionId session, const Consumer& consumer);
  ConsumerState& register_consumer(DispatchQueue& queue, SessionId session, Consumer consumer);

  DispatchContext& context_;
  DispatchMarks& marks_;
  TouchBits& touches_;
  QueueLimits& limits_;
  AutoDelete& auto_delete_;
  StreamReaders& readers_;
  FilteredConsumers& filtered_;
};

}  // namespace warren::queue
