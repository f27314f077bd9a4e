// SessionConsumers: a node's consumers of one group, and the messages that they hold. It decides
// what the node claims from each new leader, and which delivery goes back. A part of QueueSession;
// pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "broker/queue_group/holdings.h"
#include "broker/queue_group/read_book.h"
#include "broker/queue_group/session_commands.h"
#include "broker/queue_group/session_requests.h"

namespace warren::queue_group {

class SessionConsumers {
 public:
  SessionConsumers(session::ClientStream& stream, SessionCommands& commands,
                   SessionRequests& requests, Holdings& holdings, GroupNews& news)
      : stream_(stream),
        commands_(commands),
        requests_(requests),
        holdings_(holdings),
        news_(news) {}

  void consume(const ConsumeRequest& request, Ticket ticket, BootTime now);
  void cancel(ConsumerNumber number, Ticket ticket, BootTime now);
  void get(const FetchRequest& request, Ticket ticket, BootTime now);
  void give_back(queue::Unseen unseen, Ticket ticket, BootTime now);
  void grant(const Taken& taken, BootTime now);
  void grant(const Prefetch& changed, BootTime now);
  void grant(const Acknowledge& done, BootTime now);
  // Forgets the key's consumers. Returns how many the leader is asked to cancel; `cancelled` is
  // called for each of them, later.
  std::size_t close(std::uint64_t key, const std::function<void()>& cancelled, BootTime now);

  Bytes claims() const;
  void on_attached(const queue::ClaimReply& reply);
  // False: something was lost on the way, and the session must attach anew.
  bool on_event(StreamEvent event, BootTime now);
  void on_ended();
  bool empty() const { return consumers_.empty() && leaving_.empty(); }

 private:
  struct Consuming {
    queue::Consumer consumer;
    bool confirmed = false;
    bool cancelled = false;
    std::optional<ReadBook> reading;  // of a stream
    bool telling = false;             // the leader is being told how much of it is acknowledged
    bool untold = false;              // and there is more since
    bool closed = false;              // its key is: nothing more is acknowledged

    bool is_active() const { return confirmed && !cancelled; }
  };

  bool leader_may_know() const;
  void cancel_at_leader(ConsumerNumber number, std::function<void()> done, BootTime now);
  void forget(ConsumerNumber number);
  void on_gone(ConsumerNumber number);
  Consuming* reader(ConsumerNumber number);
  void tell_reading(ConsumerNumber number, BootTime now);
  bool take(std::vector<queue::Delivery> deliveries, BootTime now);

  session::ClientStream& stream_;
  SessionCommands& commands_;
  SessionRequests& requests_;
  Holdings& holdings_;
  GroupNews& news_;
  std::map<ConsumerNumber, Consuming> consumers_;
  std::map<ConsumerNumber, Consuming> leaving_;  // cancelled, and tracked readers
};

}  // namespace warren::queue_group
