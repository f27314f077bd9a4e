// FetchWait: surveys the partitions of a Fetch, with one query for each group, until the request is
// due. Destroying it cancels it. Lives on one reactor.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <vector>

#include "broker/protocols/kafka/handlers/fetch/fetch_plan.h"
#include "broker/protocols/kafka/handlers/fetch/late_groups.h"
#include "broker/runtime/timer.h"

namespace warren::kafka {

class FetchWait {
 public:
  struct Terms {
    std::span<const FetchPosition> positions;
    std::size_t start = 0;  // the partition that is served first
    std::uint32_t min_bytes = 0, max_bytes = 0;
    Milliseconds max_wait{0};
  };

  // It updates `states`. All arguments must outlive it. `on_due` is called once, in a later task,
  // and must not destroy it. A partition whose group has not answered then has no extent.
  FetchWait(runtime::Scheduler& reactor, service::Log& log, LateGroups& late_groups,
            PartitionStates& states, const Terms& terms, std::function<void()> on_due);
  ~FetchWait() { stop(); }
  FetchWait(const FetchWait&) = delete;
  FetchWait& operator=(const FetchWait&) = delete;

  // Call it after changing the states. It may call `on_due`.
  void on_states_changed();
  // Ends the wait for records, but not that for the first surveys. It may call `on_due`.
  void stop_waiting();

 private:
  struct Group {
    std::vector<std::size_t> partitions;  // in the order of serving
    service::LogReadId survey;
    FetchProgress progress;
    BootTime rests_until{0};
    bool has_answered = false;
  };

  void survey(GroupId id, Group& group, Milliseconds wait);
  void on_survey(Group& group, const Result<service::LogExtents>& extents);
  void sum_up(Group& group) const;
  void decide();
  void stop();

  runtime::Scheduler& reactor_;
  service::Log& log_;
  LateGroups& late_groups_;
  PartitionStates& states_;
  Terms terms_;
  std::function<void()> on_due_;  // null once it has been called
  const BootTime began_;
  std::map<GroupId, Group> groups_;
  bool has_error_ = false;  // of a partition that is not surveyed, or of a survey
  runtime::Timer timer_;
};

}  // namespace warren::kafka
