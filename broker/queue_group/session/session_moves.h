// SessionMoves: hands a node's consumers of a moving queue, and the messages that they hold, from
// its session with the source group to that with the target. The caller keeps the node's clients
// from using the queue meanwhile. Callbacks run inside the session's turn, so they may only post.
// A part of QueueSession; pure. docs/internals/decisions/0040-moving-a-queue.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "broker/queue_group/moves/queue_handover.h"
#include "broker/queue_group/session/session_consumers.h"

namespace warren::queue_group {

class SessionMoves {
 public:
  SessionMoves(session::ClientStream& stream, SessionCommands& commands, SessionRequests& requests,
               Holdings& holdings, SessionConsumers& consumers)
      : stream_(stream),
        commands_(commands),
        requests_(requests),
        holdings_(holdings),
        consumers_(consumers) {}

  // --- In the source group.
  // Calls `done` once the node has all answers and deliveries of the queue, unless the session ends
  // first. From then on the session keeps its consumers and messages of the queue whatever the
  // leader says, because the source drops a queue that has moved. REQUIRES: the queue is paused.
  void park(QueueId queue, std::function<void(ParkedQueue)> done);
  // The queue has not moved.
  void unpark(QueueId queue);
  // The queue has moved. `new_ids` maps the source's ids to the target's. The channels are told of
  // the messages that it lacks.
  QueueHandover hand_over(QueueId queue, const std::map<MessageId, MessageId>& new_ids,
                          BootTime now);

  // --- In the target group.
  // Calls `done` once commands for the queue may be submitted.
  void take_over(const QueueHandover& handover, std::function<void()> done, BootTime now);

  void turn(BootTime now);
  bool rests() const { return parking_.empty(); }

 private:
  struct Parking {
    std::uint64_t number = 0;
    std::function<void(ParkedQueue)> done;
    bool is_asking = false;
  };
  Parking* find(QueueId queue, std::uint64_t number);
  void locate(QueueId queue, std::uint64_t number, BootTime now);
  void finish_parking(QueueId queue, std::vector<MessagePlace> messages);

  session::ClientStream& stream_;
  SessionCommands& commands_;
  SessionRequests& requests_;
  Holdings& holdings_;
  SessionConsumers& consumers_;
  std::map<QueueId, Parking> parking_;
  std::uint64_t last_number_ = 0;
};

}  // namespace warren::queue_group
