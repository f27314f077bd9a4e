// CommandBatch: collects one client's commands during a turn, so that each group gets them in order
// in a single submit. It tracks which groups are not writable. Owned by the client; lives on its
// reactor.
#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>
#include "broker/queue/client_command.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/groups.h"
#include "broker/service/callback_guard.h"
#include "broker/service/publish/content_block.h"
#include "broker/service/publish/destinations.h"
#include "broker/service/work_budget.h"

namespace warren::service {

class CommandBatch {
 public:
  CommandBatch(Groups& groups, WorkBudget& turn, std::shared_ptr<MemoryBudget> budget)
      : groups_(groups), work_budget_(turn), budget_(std::move(budget)) {}

  // Only messages for the same groups share a block, so that a stalled group does not keep other
  // groups' bytes in memory. The result is valid until the next call. REQUIRES: `to` has groups.
  ContentBlock& block_for(const Destinations& to);

  // After these two calls the client must wait if the group is not writable.
  void publish(GroupId group, queue::Publish&& command);
  void part(GroupId group, queue::Part command);
  void add(GroupId group, queue::ClientCommand command);
  // Merges into the group's last command if that settles the same queue in the same way. Returns
  // true if a new command was started.
  bool settle(GroupId group, queue::Origin origin, QueueId queue, queue::SettleKind kind,
              const queue::Held& held, std::string_view annotations = {});
  // Acknowledges a stream's message; see queue_group::Acknowledge.
  void acknowledge(GroupId group, ConsumerNumber consumer, Ordinal offset, bool read);

  void flush();
  // Submits the commands as one log entry, after everything collected so far.
  void submit_whole(GroupId group, std::vector<queue::ClientCommand> commands);
  bool awaits_room() const { return unwritable_.size() > stalled_count_; }
  bool awaits_room(GroupId group) const { return unwritable_.contains(group); }

  // For a client whose channels must not wait for each other. A group that stays unwritable for
  // some seconds is then stalled: the client stops waiting, and must publish nothing to that group.
  void limit_waits(runtime::Scheduler& reactor) { wait_scheduler_ = &reactor; }
  bool limits_waits() const { return wait_scheduler_ != nullptr; }
  bool is_stalled(GroupId group) const {
    return stalled_count_ > 0 && awaits_room(group) && unwritable_.at(group).is_stalled;
  }

 private:
  struct Wait {
    std::shared_ptr<Charge> charge;  // the bytes that were submitted beyond the group's window
    std::unique_ptr<runtime::Timer> limit;
    bool is_stalled = false;
  };
  struct PerGroup {
    GroupId id;
    bool publishes = false;
    std::vector<queue::ClientCommand> commands;
    ContentBlock block;
    std::size_t bytes = 0;  // of its publishes
  };

  PerGroup& of(GroupId id);
  void await_room(GroupId group, std::size_t bytes);

  Groups& groups_;
  WorkBudget& work_budget_;
  const std::shared_ptr<MemoryBudget> budget_;
  std::vector<PerGroup> gathered_;
  std::size_t usual_count_ = 0;  // commands per group in the last turn
  std::vector<std::pair<GroupId, queue_group::Acknowledge>> acknowledged_;
  ContentBlock common_block_;  // of messages for several groups
  boost::container::small_vector<GroupId, 8> common_groups_;
  boost::container::flat_map<GroupId, Wait> unwritable_;
  std::size_t stalled_count_ = 0;
  runtime::Scheduler* wait_scheduler_ = nullptr;
  CallbackGuard guard_;
};

}  // namespace warren::service
