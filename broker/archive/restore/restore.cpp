#include "broker/archive/restore/restore.h"

#include <utility>

#include "broker/archive/restore/replay.h"
#include "broker/archive/restore/restored_catalog.h"
#include "broker/base/check.h"
#include "broker/catalog/failed_groups.h"
#include "broker/cluster/placement/membership.h"
#include "raft/configuration.h"

namespace warren::archive {

namespace {

class DiscardingTarget final : public ReplayTarget {
 public:
  void put_parts(raft::GroupId, std::vector<storage::SnapshotPart>) override {}
  void put_stored(raft::GroupId, std::vector<raft::Entry>) override {}
  void commit_state(raft::GroupId, const raft::SnapshotMeta&) override {}
  void append(raft::GroupId, std::vector<raft::Entry>) override {}
};

// Replaces the members in every state and configuration entry by those of the new catalog. The
// state machines ignore members, so their states stay the same.
class NewMembers final : public ReplayTarget {
 public:
  NewMembers(const catalog::Snapshot& catalog, RestoreTarget& target) : target_(target) {
    catalog.for_each_group([&](const catalog::GroupInfo& group) {
      members_.push_back(cluster::configuration_of(group.desired));
      target.create(raft::GroupId(group.id.value), members_.back().voters.front());
    });
  }

  void put_parts(raft::GroupId group, std::vector<storage::SnapshotPart> parts) override {
    target_.put_parts(group, std::move(parts));
  }
  void put_stored(raft::GroupId group, std::vector<raft::Entry> entries) override {
    target_.put_stored(group, std::move(entries));
  }
  void commit_state(raft::GroupId group, const raft::SnapshotMeta& meta) override {
    target_.commit_state(group, {meta.index, meta.term, members_[group.value]});
  }
  void append(raft::GroupId group, std::vector<raft::Entry> entries) override {
    for (raft::Entry& entry : entries)
      if (entry.kind == raft::EntryKind::configuration)
        entry.data =
            std::make_shared<const std::string>(raft::encode_configuration(members_[group.value]));
    target_.append(group, std::move(entries));
  }
  raft::MemberId catalog_member() const { return members_.front().voters.front(); }

 private:
  RestoreTarget& target_;
  std::vector<raft::Configuration> members_;  // by group
};

std::vector<GroupId> failed_groups_of(const catalog::Snapshot& catalog) {
  std::vector<GroupId> failed;
  catalog.for_each_group([&](const catalog::GroupInfo& group) {
    if (catalog::has_failure_mark(catalog.parameters(), group.id)) failed.push_back(group.id);
  });
  return failed;
}

}  // namespace

Result<ReadProgress> verify(bucket::Bucket& bucket, const Moment& moment,
                            const OnProgress& on_progress) {
  auto replay = Replay::plan(bucket, moment, on_progress);
  if (!replay) return std::unexpected(replay.error());
  DiscardingTarget target;
  Result<void> done = replay->read_catalog(target);
  if (done) done = replay->read_queue_groups(target);
  if (!done) return std::unexpected(done.error());
  return replay->progress();
}

Result<Restored> restore(bucket::Bucket& bucket, const Moment& moment, const NewNode& node,
                         RestoreTarget& target, const OnProgress& on_progress) {
  CHECK(node.cluster_ids.size() == NewNode::ids_needed);
  auto replay = Replay::plan(bucket, moment, on_progress);
  if (!replay) return std::unexpected(replay.error());
  RestoredCatalog definitions;
  Result<void> done = replay->read_catalog(definitions);
  if (done) done = definitions.recover(node, node.wall_ms());
  if (!done) return std::unexpected(done.error());
  const auto catalog = definitions.catalog();
  if (catalog->roster().groups.size() != moment.positions.size())
    return fail(ReplyCode::internal_error,
                "the moment lacks a group that its definitions name: choose another with --until");
  NewMembers members(*catalog, target);
  done = replay->read_queue_groups(members);
  if (done) done = definitions.finish(moment.time_ms, node.wall_ms(), members);
  if (!done) return std::unexpected(done.error());
  return Restored{catalog->cluster_id(), members.catalog_member(), catalog->level(),
                  replay->progress(), failed_groups_of(*catalog)};
}

}  // namespace warren::archive
