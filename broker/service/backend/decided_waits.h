// DecidedWaits: the calls of Groups::when_all_decided() on one reactor. Each asks the nodes until
// all have answered, or until the publish timeout has passed: by then a node has nacked whatever it
// had sent and not seen committed, so no confirmed message is missed. Calls that arrive during a
// round share the next one. Owned by LaneGroups; its
// reactor. docs/internals/decisions/0012-recent-history.md.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "broker/base/ids.h"
#include "broker/runtime/timer.h"

namespace warren::service {

class DecidedWaits {
 public:
  // A node also answers after waiting this long without success, and its answer does not
  // distinguish the two cases. So only an earlier answer counts.
  static constexpr Milliseconds node_waits{5000};

  // The nodes that are to be asked now. Never empty.
  using Nodes = std::function<std::vector<NodeId>()>;
  // `done` comes later, on the reactor. False: there was no answer in time.
  using Ask = std::function<void(NodeId, GroupId, Milliseconds time_limit,
                                 std::function<void(bool answered)> done)>;

  DecidedWaits(runtime::Scheduler& reactor, Milliseconds publish_timeout, Nodes nodes, Ask ask);

  void start(GroupId group, std::function<void()> done);

 private:
  struct Wait {
    GroupId group;
    BootTime all_nacked_at;
    std::vector<std::function<void()>> callers;
    std::size_t unanswered = 0;  // in this round
    bool is_decided = false;     // on each node that has answered in this round
  };

  void begin_gathered(GroupId group);
  void finish(const Wait& wait);
  void begin_round(const std::shared_ptr<Wait>& wait);
  void end_round(const std::shared_ptr<Wait>& wait);

  runtime::Scheduler& reactor_;
  const Milliseconds publish_timeout_;
  const Nodes nodes_;
  const Ask ask_;
  std::vector<std::shared_ptr<Wait>> paused_;  // between two rounds
  // A group has an entry while one of its waits has begun and not ended.
  struct Gathering {
    std::size_t begun = 0;
    std::vector<std::function<void()>> callers;  // of the next wait
  };
  std::map<GroupId, Gathering> groups_;
  runtime::Timer timer_, gather_timer_;
};

}  // namespace warren::service
