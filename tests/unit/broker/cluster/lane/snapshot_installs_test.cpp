// A follower receives the snapshot of a queue whose messages are in the entries 11, 12 and 13.
#include "broker/cluster/lane/snapshot_installs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/codec.h"
#include "broker/catalog/recovery_marks.h"
#include "broker/peers/raft_codec.h"
#include "broker/queue/settings.h"
#include "broker/queue_group/queue_state.h"
#include "broker/raft_group/disk_group_store.h"
#include "raft/configuration.h"
#include "tests/unit/broker/cluster/lane/lane_fixture.h"
#include "tests/unit/storage/fixture.h"

namespace warren::cluster {
namespace {

class SnapshotInstallTest : public LaneTest {
 protected:
  using Indexes = std::vector<std::uint64_t>;
  static constexpr raft::GroupId group_id{1};

  SnapshotInstallTest() {
    begin();
    staging.create(group_id, storage::self_member, false);
    store.staging = &staging;
  }
  ~SnapshotInstallTest() override {
    store.staging = nullptr;
    disk.committer->flush();
  }

  static std::shared_ptr<const std::string> publishing_entry(std::uint64_t index) {
    constexpr QueueId queue_id{7};
    queue::Publish publish;
    publish.content.body = "body";
    publish.queues.push_back(queue_id);
    queue_group::QueueEntry entry;
    ByteWriter settings;
    queue::Settings().encode(settings);
    if (index == 11) entry.creates.push_back({queue_id, settings.take()});
    queue_group::EntryBatch& batch = entry.batches.emplace_back();
    batch.session = {NodeId(2), Incarnation(1)};
    batch.number = BatchNumber(index - 10);
    batch.blob =
        queue_group::encode_batch(CatalogIndex(1), std::vector<queue::ClientCommand>{publish});
    return queue_group::encode_entry(entry);
  }

  proto::SnapshotPart part_with(const Indexes& entries) {
    proto::SnapshotPart message;
    for (const std::uint64_t index : entries)
      peers::encode(storage::make_entry(1, index, "entry"), *message.add_live_entries());
    peers::encode(lanes->at(0).groups().driver().self(group_id), *message.mutable_to());
    message.set_group(group_id.value);
    message.set_term(leader_term);
    return message;
  }

  proto::SnapshotPart snapshot_with(const Indexes& entries) {
    queue_group::QueueState state;
    queue_group::QueueApplied applied;
    for (std::uint64_t index = 11; index <= 13; ++index)
      EXPECT_TRUE(state.apply(EntryIndex(index), Term(1), publishing_entry(index), applied));
    auto parts = state.parts();
    std::ranges::sort(parts, {}, &StatePart::key);
    proto::SnapshotPart message;
    for (const StatePart& part : parts)
      message.add_chunks(static_cast<char>(part.key.size()) + part.key + part.octets.value_or(""));
    message.MergeFrom(part_with(entries));
    const raft::MemberId self = peers::decode(message.to());
    message.set_snapshot_index(13);
    message.set_snapshot_term(1);
    message.set_configuration(raft::encode_configuration({{self, {2, 2, 1}}, {}}));
    message.set_last(true);
    return message;
  }

  // Each part has a stream of its own.
  bool takes(const proto::SnapshotPart& part) {
    std::optional<bool> taken;
    PendingInstall install(lanes->at(0), staging.group_log(), refusals);
    install.take(part, [&](bool good) { taken = good; });
    disk.mailbox.pump_until([&] {
      for (const auto& job : std::exchange(store.reads, {}))
        job();
      return taken.has_value();
    });
    return taken.value_or(false);
  }
  bool installs_from_previous_release(const Indexes& entries) {
    return takes(snapshot_with(entries));
  }
  bool stages(std::uint64_t after, std::uint64_t through) {
    proto::SnapshotPart part = part_with({through});
    part.set_cluster_id(cluster_id);
    part.set_after(after);
    part.set_through(through);
    return takes(part);
  }
  bool installs() {
    proto::SnapshotPart part = snapshot_with({});
    part.set_cluster_id(cluster_id);
    return takes(part);
  }

  storage::TempDir dir;
  storage::TestStore disk{dir.path()};
  raft_group::DiskGroupStore staging{*disk.database,      *disk.committer,      *disk.pool,
                                     disk.mailbox.post(), [](std::uint64_t) {}, 0};
  PendingInstall::Refusals refusals;
  std::uint64_t leader_term = 1, cluster_id = 7;
};

TEST_F(SnapshotInstallTest, IsRefusedUntilAllEntriesAreStaged) {
  EXPECT_FALSE(installs());
  EXPECT_TRUE(stages(0, 11));
  EXPECT_FALSE(stages(12, 13)) << "that would leave a gap";
  ++leader_term;
  EXPECT_TRUE(stages(11, 12));
  EXPECT_FALSE(installs());
  EXPECT_TRUE(stages(12, 13));
  EXPECT_TRUE(installs());
  EXPECT_TRUE(staging.group_log().read_entry(group_id, raft::Index(11)).entry);
}

TEST_F(SnapshotInstallTest, DoesNotUseEntriesFromBeforeAForcedRecovery) {
  EXPECT_TRUE(stages(0, 12));
  ++cluster_id;
  EXPECT_FALSE(stages(12, 13));
  EXPECT_FALSE(staging.staged(group_id));
}

TEST_F(SnapshotInstallTest, FromThePreviousReleaseIsRefusedWhileTheSameEntryIsMissing) {
  EXPECT_FALSE(installs_from_previous_release({11, 12}));
  EXPECT_FALSE(installs_from_previous_release({11, 12}));
  EXPECT_TRUE(installs_from_previous_release({12, 13}));
}

TEST_F(SnapshotInstallTest, FromAnotherLeaderOfThePreviousReleaseIsRefusedForAnotherGap) {
  EXPECT_FALSE(installs_from_previous_release({11, 12}));
  ++leader_term;
  EXPECT_FALSE(installs_from_previous_release({12, 13}));
  EXPECT_FALSE(installs_from_previous_release({12, 13}));
}

TEST_F(SnapshotInstallTest, MayLackOnlyEntriesFromBeforeAForcedRecovery) {
  fixture.run(catalog::RaiseLevel{catalog::recovery_marks_level});
  fixture.run(catalog::PutParameter{"", catalog::internal_component,
                                    catalog::recovery_mark(GroupId(1)), "[1,12]"});
  fixture.run(catalog::Recover{
      .cluster_id = 8, .former_ids = {7}, .survivors = {NodeId(1)}, .groups = {{GroupId(1)}}});
  tell_catalog();
  EXPECT_FALSE(installs_from_previous_release({11, 12}));
  ++leader_term;
  EXPECT_TRUE(installs_from_previous_release({13}));
}

}  // namespace
}  // namespace warren::cluster
