// FetchWait: surveys the partitions of a Fetch until the request is due. If it serves several
// requests, the surveys of idle partitions keep waiting from one to the next, and stand in for new
// ones. Destroying it cancels it. Lives on one reactor.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "broker/protocols/kafka/handlers/fetch/fetch_plan.h"
#include "broker/protocols/kafka/handlers/fetch/late_groups.h"
#include "broker/runtime/timer.h"

namespace warren::kafka {

class FetchWait {
 public:
  struct Terms {
    std::size_t start = 0;  // the partition that is served first
    std::uint32_t min_bytes = 0, max_bytes = 0;
    Milliseconds max_wait{0};
    service::Isolation isolation = service::Isolation::uncommitted;
  };

  // All arguments must outlive it. It updates `states`, but only while a request waits.
  FetchWait(runtime::Scheduler& reactor, service::Log& log, LateGroups& late_groups,
            PartitionStates& states, std::span<const FetchPosition> positions);
  ~FetchWait() { cancel(); }
  FetchWait(const FetchWait&) = delete;
  FetchWait& operator=(const FetchWait&) = delete;

  // `on_due` is called once, in a later task, and must not destroy this. A partition whose group
  // has not answered then has no extent. REQUIRES: no partition has failed in an earlier request.
  void begin(const Terms& terms, std::function<void()> on_due);
  bool is_waiting() const { return on_due_ != nullptr; }
  void cancel();
  // Call it between requests, after changing that partition's position.
  void on_moved(std::size_t partition);
  // Call it after changing the states. It may call `on_due`.
  void on_states_changed();
  // Ends the wait for records, but not that for the first surveys. It may call `on_due`.
  void stop_waiting();

 private:
  // Partitions of one group that share a survey.
  struct Section {
    GroupId group;
    std::vector<std::size_t> partitions{};  // in the order of serving
    service::LogReadId survey{};
    FetchProgress progress{};
    BootTime surveyed_at{0}, rests_until{0};
    bool has_answered = false;
    bool is_idle = false;  // the reader can get no further in any partition
  };

  void divide(std::size_t sections_per_group);
  bool keeps_surveys() const;
  void restart(Section& section);
  void survey(Section& section, Milliseconds wait);
  void cancel_survey(Section& section);
  void on_survey(Section& section, const Result<service::LogExtents>& extents);
  void sum_up(Section& section) const;
  void decide();
  void finish();

  runtime::Scheduler& reactor_;
  service::Log& log_;
  LateGroups& late_groups_;
  PartitionStates& states_;
  const std::span<const FetchPosition> positions_;
  Terms terms_;
  std::function<void()> on_due_;  // null once it has been called
  BootTime began_{0};
  std::uint64_t requests_ = 0;
  std::vector<Section> sections_;
  std::vector<std::uint32_t> section_of_;  // for each partition
  bool has_error_ = false;                 // of a partition that is not surveyed, or of a survey
  runtime::Timer timer_;
};

}  // namespace warren::kafka
