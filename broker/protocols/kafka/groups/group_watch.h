// GroupWatch: the leader's part of Kafka's group coordinator. It answers heartbeats and listings,
// keeps the joins and syncs that must wait, measures timeouts, computes targets, and looks for
// expired offsets. None of this is replicated, so every timeout starts again under a new leader.
// Owned by a QueueLeader; pure: time is an argument. docs/internals/decisions/0054-kafka-groups.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/groups/group_queries.h"
#include "broker/protocols/kafka/groups/group_table.h"
#include "broker/queue/stamp_clock.h"
#include "broker/queue_group/parts/part_leader.h"
#include "broker/raft_group/wall_offset.h"

namespace warren::kafka {

// The work that a GroupWatch reports to the worker of its reactor. It repeats a command that has no
// effect.
using GroupWorkDue = std::vector<GroupCommand>;

class GroupWatch final : public queue_group::PartLeader {
 public:
  // A join or a sync is answered after this time even if it must go on waiting, so that its node
  // notices a group without a quorum.
  static constexpr Milliseconds longest_wait{1'500};
  static constexpr Milliseconds repeat_after{1'000};
  // The least time between two targets of a group, so that many joins share one.
  static constexpr Milliseconds target_pause{100};
  // A leader that is this late for a deadline was frozen, and has not read its heartbeats.
  static constexpr Milliseconds stall{1'000};
  static constexpr Milliseconds sweep_period{60'000};

  struct Ports {
    std::function<void(GroupWorkDue)> report;
    std::function<raft_group::WallOffset()> wall_offset;
  };

  // `table` must outlive it.
  GroupWatch(const GroupTable& table, Term term, queue::StampClock clock, Ports ports);

  void on_applied(const queue_group::PartChanges& changes) override;
  void turn(const catalog::Snapshot& catalog, BootTime now) override;
  BootTime next_deadline() const override;
  bool take_query(SessionId sender, const queue_group::PartQuery& query,
                  const queue_group::PartAnswer& answer, BootTime now) override;

 private:
  // Exists only for a group that has members, pending members or a timer.
  struct Watched {
    std::map<std::uint64_t, BootTime> heard;  // by the member's number
    BootTime due = never;                     // no timeout ends earlier
    BootTime next_target{0};                  // none is computed earlier
    std::int32_t target_epoch = 0;            // of the last one
  };
  struct Waiting {
    std::uint64_t group = 0;
    MemberQuery query;
    queue_group::PartAnswer answer;
    BootTime deadline;
  };

  void take_member_query(MemberQuery query, const queue_group::PartAnswer& answer, BootTime now);
  ConsumerAnswer take_consumer_query(const ConsumerQuery& query, BootTime now);
  static void report_target(const Group& group, Watched& watched, BootTime now, GroupWorkDue& work);
  void follow_changes(BootTime now, GroupWorkDue& work);
  void check_timeouts(std::uint64_t number, BootTime now, GroupWorkDue& work);
  void answer_waiting(std::uint64_t number, bool even_if_pending);
  void sweep(const catalog::Snapshot& catalog, BootTime now, GroupWorkDue& work);
  const Group* find(std::uint64_t number) const;

  const GroupTable& table_;
  const Term term_;
  const queue::StampClock clock_;
  const Ports ports_;
  BootTime listening_since_;  // no timeout is counted from an earlier time
  queue_group::PartChanges changes_;
  std::map<std::uint64_t, Watched> watched_;  // by the group's number
  std::set<std::pair<BootTime, std::uint64_t>> by_due_;
  std::map<std::uint64_t, Waiting> waiting_;  // in the order of their deadlines
  std::set<std::pair<std::uint64_t, std::uint64_t>> waiting_by_group_;
  std::uint64_t last_waiting_ = 0;
  BootTime sweep_due_;
  std::uint64_t sweep_from_ = 0;  // the number of the next group
};

}  // namespace warren::kafka
