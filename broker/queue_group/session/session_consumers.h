// SessionConsumers: a node's consumers in one group, and the messages that they hold. It decides
// what the node claims from each new leader, and which deliveries are requeued. A part of
// QueueSession; pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/queue_group/session/holdings.h"
#include "broker/queue_group/session/read_book.h"
#include "broker/queue_group/session/session_commands.h"
#include "broker/queue_group/session/session_requests.h"

namespace warren::queue_group {

class SessionConsumers {
 public:
  SessionConsumers(session::ClientStream& stream, SessionCommands& commands,
                   SessionRequests& requests, Holdings& holdings, Notifications& notifications)
      : stream_(stream),
        commands_(commands),
        requests_(requests),
        holdings_(holdings),
        notifications_(notifications) {}

  void consume(const ConsumeRequest& request, Ticket ticket, BootTime now);
  void cancel(ConsumerNumber number, Ticket ticket, BootTime now);
  void get(const FetchRequest& request, Ticket ticket, BootTime now);
  void give_back(queue::Unseen unseen, Ticket ticket, BootTime now);
  void check_link(const CheckLink& query, Ticket ticket, BootTime now);
  void pull(Pull query, Ticket ticket, BootTime now);
  void grant(const Taken& taken, BootTime now);
  void grant(const Prefetch& changed, BootTime now);
  void grant(const DeliveryLimit& changed, BootTime now);
  void grant(const Acknowledge& done, BootTime now);
  void grant(const Pulled& pulled, BootTime now);
  // Stops the deliveries to all consumers until resume(). `pending` is released when the
  // deliveries that were on their way have arrived.
  void pause(const std::shared_ptr<void>& pending, BootTime now);
  void resume(BootTime now);
  // Removes the key's consumers. Returns the number of cancel requests sent to the leader;
  // `cancelled` is called later for each of them.
  std::size_t close(std::uint64_t key, const std::function<void()>& cancelled, BootTime now);

  Bytes claims(QueueId only = {}) const;  // for all queues, or for one
  void on_attached(const queue::ClaimReply& reply, BootTime now);
  // Returns false if a delivery was lost in transit, so the session must attach again.
  bool on_event(StreamEvent event, BootTime now);
  void on_ended();
  void cancel_where(const std::function<bool(QueueId)>& is_deleted);  // as the leader would
  // --- For SessionMoves.
  std::vector<queue::Consumer> of_queue(QueueId queue) const;  // the active ones
  // Until unpark(), the leader cannot cancel the queue's consumers or refuse its messages.
  void park(QueueId queue) { parked_.insert(queue); }
  // Returns true if the leader may have tried to.
  bool unpark(QueueId queue);
  // Removes a consumer here and at the leader, without telling its channel.
  void release(ConsumerNumber number, BootTime now);
  void adopt(const queue::Consumer& consumer) { add(consumer) = {consumer, true}; }
  void report_refused(Holdings::Refused refused);

  bool empty() const { return consumers_.empty() && leaving_.empty(); }

 private:
  struct Consuming {
    queue::Consumer consumer;
    bool confirmed = false;
    bool cancelled = false;
    std::optional<ReadBook> reading;  // set for a consumer of a stream queue
    bool reporting = false;           // a report of its acknowledgements to the leader is in flight
    bool unreported = false;          // it has acknowledgements that are not reported yet
    bool closed = false;              // its channel is closed, so no more acknowledgements come

    bool is_active() const { return confirmed && !cancelled; }
  };

  using ByNumber = std::map<ConsumerNumber, Consuming>;

  Consuming& add(const queue::Consumer& consumer);
  ByNumber::node_type remove(ConsumerNumber number);
  bool leader_may_know() const;
  void cancel_at_leader(ConsumerNumber number, std::function<void()> done, BootTime now);
  void forget(ConsumerNumber number);
  void on_gone(ConsumerNumber number);
  Consuming* reader(ConsumerNumber number);
  void report_position(const Consuming& one);
  void report_acks(ConsumerNumber number, BootTime now);
  bool take_whole(std::vector<queue::Delivery>& deliveries);  // false: nothing was done
  bool take(std::vector<queue::Delivery> deliveries, BootTime now);

  session::ClientStream& stream_;
  SessionCommands& commands_;
  SessionRequests& requests_;
  Holdings& holdings_;
  Notifications& notifications_;
  ByNumber consumers_;
  std::set<std::pair<std::uint64_t, ConsumerNumber>> by_channel_;  // an index of consumers_
  ByNumber leaving_;  // cancelled, tracked consumers of stream queues
  Fifo<std::pair<ConsumerNumber, std::function<void()>>> waiting_cancels_;
  std::size_t cancels_in_flight_ = 0;
  std::set<QueueId> parked_;
  bool has_ignored_leader_ = false;  // while a queue was parked
  bool is_paused_ = false;
  std::shared_ptr<void> interrupted_pause_;  // the `pending` of a pause that was lost with a stream
};

}  // namespace warren::queue_group
