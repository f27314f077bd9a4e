#include "broker/cluster/lane/lane_snapshot_source.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "broker/cluster/lane/lane.h"
#include "broker/cluster/lane/needed_entries.h"

namespace warren::cluster {

namespace {

std::optional<raft::MemberProgress> follower_progress(Lane& lane, GroupId group,
                                                      raft::MemberId follower) {
  const auto all = lane.groups().driver().progress(raft_group::raft_id(group));
  const auto found = std::ranges::find(all, follower, &raft::MemberProgress::member);
  return found == all.end() ? std::nullopt : std::optional(*found);
}

class LaneSnapshotSource final : public peers::SnapshotSource {
 public:
  LaneSnapshotSource(Lane& lane, GroupId id, raft::MemberProgress follower, bool is_repair)
      : lane_(lane),
        id_(id),
        group_(*lane.groups().find(id)),
        follower_(follower),
        is_repair_(is_repair) {}

  // A follower of 0.5.0 applies what it has acknowledged once it has had a heartbeat.
  std::optional<Start> start() override {
    // Raft may have asked twice, and the first transfer has succeeded.
    if (!is_repair_ && !follower_.in_snapshot) return std::nullopt;
    if (!group_.has_heard(follower_.member)) return std::nullopt;
    if (const auto held = group_.held_by(follower_.member))
      return Start{*held, lane_.cluster_id(), is_repair_};
    return Start{follower_.match, std::nullopt, is_repair_};
  }

  Window list(raft::Index after, raft::Index limit) override {
    auto window = group_.snapshots().snapshot_entries(after, limit);
    return {std::move(window.entries), window.through};
  }

  storage::IndexRuns required(const storage::IndexRuns& absent) override {
    storage::IndexRuns named;
    for (const storage::IndexRange& run :
         storage::difference_of(absent, {{raft::Index(), may_lack_through(lane_, id_)}}))
      group_.replica().for_each_named(EntryIndex(run.first.value - 1), [&](EntryIndex entry) {
        const raft::Index index(entry.value);
        if (index <= run.last) storage::add_run(named, {index, index});
        return index < run.last;
      });
    return named;
  }

  void provide(raft::Index index) override { group_.snapshots().provide(index); }
  void keep_log() override {
    const bool is_old = group_.has_heard(follower_.member) && !group_.held_by(follower_.member);
    group_.snapshots().kept_log().begin_transfer(follower_.member, !is_old);
  }

 private:
  Lane& lane_;
  const GroupId id_;
  raft_group::Group& group_;
  const raft::MemberProgress follower_;
  const bool is_repair_;
};

}  // namespace

// A suspended leader still passes its log on.
peers::WithSnapshotSource snapshot_source(Lane& lane, GroupId group, raft::Term term,
                                          raft::MemberId follower) {
  const auto asked = follower_progress(lane, group, follower);
  const bool is_repair = asked && !asked->in_snapshot;
  return [=, &lane](std::function<void(peers::SnapshotSource*)> use) {
    lane.reactor().post([=, &lane, use = std::move(use)] {
      const raft_group::Group* found = lane.groups().find(group);
      const auto progress = follower_progress(lane, group, follower);
      if (!progress || lane.groups().driver().status(raft_group::raft_id(group)).term != term ||
          (!found->is_readable() && !found->is_suspended()))
        return use(nullptr);
      LaneSnapshotSource source(lane, group, *progress, is_repair);
      use(&source);
    });
  };
}

}  // namespace warren::cluster
