// CommandBatch: gathers the commands of one client's turn, so that each group gets them in one
// submit, in their order. It knows which groups have had enough. Owned by the client; its reactor.
#pragma once

#include <boost/container/flat_set.hpp>
#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <utility>
#include <vector>
#include "broker/queue/client_command.h"
#include "broker/service/content_block.h"
#include "broker/service/destinations.h"
#include "broker/service/groups.h"
#include "broker/service/lifeline.h"
#include "broker/service/turn.h"

namespace warren::service {

class CommandBatch {
 public:
  CommandBatch(Groups& groups, Turn& turn) : groups_(groups), turn_(turn) {}

  // Only messages for the same groups share a block: a group that stalls keeps no octets of the
  // others alive. Lives until the next call. REQUIRES: `to` has groups.
  ContentBlock& block_for(const Destinations& to);

  // The client waits after these two, if their group has had enough.
  void publish(GroupId group, queue::Publish&& command);
  void part(GroupId group, queue::Part command);
  void add(GroupId group, queue::ClientCommand command);
  // Joins the group's last command when that settles the same queue in the same way. True: a
  // command of its own was begun.
  bool settle(GroupId group, queue::Origin origin, QueueId queue, queue::SettleKind kind,
              const queue::Held& held);
  // Of a stream; see queue_group::Acknowledge.
  void acknowledge(GroupId group, ConsumerNumber consumer, Ordinal offset, bool read);

  void flush();
  // In one entry of the group's log, behind all that was gathered.
  void submit_whole(GroupId group, std::vector<queue::ClientCommand> commands);
  bool awaits_room() const { return !unwritable_.empty(); }

 private:
  struct PerGroup {
    GroupId id;
    bool publishes = false;
    std::vector<queue::ClientCommand> commands;
    ContentBlock block;
  };

  PerGroup& of(GroupId id);
  void await_room(GroupId group);

  Groups& groups_;
  Turn& turn_;
  std::vector<PerGroup> gathered_;
  std::size_t usual_count_ = 0;  // commands a group, in the last turn
  std::vector<std::pair<GroupId, queue_group::Acknowledge>> acknowledged_;
  ContentBlock common_block_;  // of messages for several groups
  boost::container::small_vector<GroupId, 8> common_groups_;
  boost::container::flat_set<GroupId> unwritable_;
  Lifeline life_;
};

}  // namespace warren::service
