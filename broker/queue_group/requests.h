// Requests: decides when a session's request is served: once the catalog here knows its queue, and
// the group has made it. A part of QueueLeader; pure.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/queue_group/deliveries.h"
#include "broker/queue_group/readings.h"

namespace warren::queue_group {

class Requests {
 public:
  struct Servers {
    Streams& streams;
    queue::Dispatcher& dispatcher;
    Reconciler& reconciler;
    Deliveries& deliveries;
    Readings& readings;
  };
  Requests(const Led& group, Servers by, BootTime began)
      : machine_(group.machine()),
        by_(by),
        grace_ends_(began + group.config.dispatcher.attach_grace) {}

  void add(const Asker& asker, StreamRequest request) {
    waiting_.push_back({asker, std::move(request)});
  }
  void forget(SessionId session);
  void serve(BootTime now);
  bool empty() const { return waiting_.empty(); }

  // The dispatcher's answers.
  void on_answer(const queue::ConsumeAnswer& answer);
  void on_answer(const queue::GetAnswer& answer);

 private:
  struct Waiting {
    Asker asker;
    StreamRequest request;
    std::optional<queue::ResetAsked> reset = {};  // of an OffsetsRequest: under way
  };

  // False: it waits.
  bool serve(const ConsumeRequest& request, Waiting& one, BootTime now);
  bool serve(const CancelRequest& request, Waiting& one, BootTime now);
  bool serve(const FetchRequest& request, Waiting& one, BootTime now);
  bool serve(const CountsRequest& request, Waiting& one, BootTime now);
  bool serve(const PartRequest& request, Waiting& one, BootTime now);
  bool serve(const TakenRequest& request, Waiting& one, BootTime now);
  bool serve(const PrefetchRequest& request, Waiting& one, BootTime now);
  bool serve(const ReadRequest& request, Waiting& one, BootTime now);
  bool serve(const BrowseRequest& request, Waiting& one, BootTime now);
  bool serve(const queue::Unseen& request, Waiting& one, BootTime now);
  bool serve(const OffsetsRequest& request, Waiting& one, BootTime now);
  template <typename Reply>
  bool without_queue(const Waiting& one, CatalogIndex index, QueueId queue, Reply said);
  bool reply(const Waiting& one, const StreamReply& said);

  const queue::Machine& machine_;
  const Servers by_;
  const BootTime grace_ends_;
  std::vector<Waiting> waiting_;
  std::map<std::pair<SessionId, ConsumerNumber>, Asker> consumes_;  // asked of the dispatcher
};

}  // namespace warren::queue_group
