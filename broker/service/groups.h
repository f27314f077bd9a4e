// Groups: the way from one reactor to all groups of queues. Its users see no leader, session or
// other node. Every call is made on that reactor, and every answer comes there, later, in the order
// in which the group gave it. Lives as long as the node.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "broker/base/done.h"
#include "broker/base/ids.h"
#include "broker/peers/direct_reply.h"
#include "broker/queue/client_command.h"
#include "broker/queue/delivery.h"
#include "broker/queue_group/questions.h"

namespace warren::service {

// Hears what the groups tell one key. After Groups::close nothing is called.
class GroupSink {
 public:
  virtual ~GroupSink() = default;
  // As the commands are decided; those of different groups in any order.
  virtual void on_outcomes(std::span<const queue::CommandOutcome> outcomes) = 0;
  // Each consumer's in the leader's order. The sink holds them until it settles them.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): those that override it keep them
  virtual void on_deliveries(std::vector<queue::Delivery>) {}
  virtual void on_consumer_cancelled(ConsumerNumber) {}
  // The sink holds these no longer, and drops its later settles of them silently.
  virtual void on_holdings_refused(QueueId, std::span<const queue::Held>) {}
  // A direct reply to its consumer of that secret; null: would one be taken? False: by nobody.
  virtual bool on_reply(std::uint64_t /*secret*/, const queue::Content*) { return false; }
  // The node was declared dead and lives after all. Its exclusive queues are gone, and its
  // addresses for replies are void.
  virtual void on_incarnation_lost() {}
};

class Groups {
 public:
  virtual ~Groups() = default;

  // A key for Origin::channel and Consumer::channel, never used again.
  virtual std::uint64_t open(GroupSink* sink) = 0;
  // Cancels its consumers, drops the uploads that no publish has named, and returns what it holds.
  // `done`: the settles that went before are committed, and the returns proposed.
  virtual void close(std::uint64_t key, std::function<void()> done) = 0;

  // Commands to one group keep their order. Each gets one outcome, a publish by the publish timeout
  // at the latest. A Settle with the tag 0 gets none.
  virtual void submit(GroupId group, std::vector<queue::ClientCommand> commands) = 0;
  // The same in one entry of the group's log: all are applied together, or none.
  virtual void submit_whole(GroupId group, std::vector<queue::ClientCommand> commands) = 0;
  // False: too much is undecided, and publishers wait for when_writable().
  virtual bool writable(GroupId group) const = 0;
  virtual void when_writable(GroupId group, std::function<void()> resume) = 0;
  // All that any node has sent to the group until now is decided. Nobody waits longer than some
  // seconds for a node, or at all for one that is out of reach.
  virtual void when_all_decided(GroupId group, std::function<void()> done) = 0;

  template <typename Question>
  void ask(GroupId group, Question question, Done<typename Question::Answer> done) {
    ask_any(group, std::move(question), [done = std::move(done)](Result<queue_group::Answer> any) {
      if (!any) return done(std::unexpected(std::move(any.error())));
      done(std::get<typename Question::Answer>(*std::move(any)));
    });
  }
  virtual void grant(GroupId group, queue_group::Credit credit) = 0;

  // A direct reply to a key of any node; without content: is somebody there? Replies to one node
  // keep their order. `done` comes within some seconds.
  virtual void reply(peers::DirectReply reply, std::function<void(bool taken)> done) = 0;

 private:
  virtual void ask_any(GroupId group, queue_group::Question question,
                       Done<queue_group::Answer> done) = 0;
};

}  // namespace warren::service
