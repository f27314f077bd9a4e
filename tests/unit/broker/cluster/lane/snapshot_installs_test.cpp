// A follower receives the snapshot of a queue whose messages are in the entries 11, 12 and 13.
#include "broker/cluster/lane/snapshot_installs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/codec.h"
#include "broker/catalog/recovery_marks.h"
#include "broker/peers/raft_codec.h"
#include "broker/queue/settings.h"
#include "broker/queue_group/queue_state.h"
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
    disk.log->create(group_id, storage::self_member);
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
    for (const std::uint64_t index : entries)
      peers::encode(storage::make_entry(1, index, "entry"), *message.add_live_entries());
    const raft::MemberId self = lanes->at(0).groups().driver().self(group_id);
    peers::encode(self, *message.mutable_to());
    message.set_group(group_id.value);
    message.set_term(leader_term);
    message.set_snapshot_index(13);
    message.set_snapshot_term(1);
    message.set_configuration(raft::encode_configuration({{self, {2, 2, 1}}, {}}));
    message.set_last(true);
    return message;
  }

  // Without `settled`, the sender is of 0.5.0.
  bool installs(const Indexes& entries, const std::optional<Indexes>& settled) {
    proto::SnapshotPart message = snapshot_with(entries);
    message.set_lists_settled(settled.has_value());
    for (const std::uint64_t index : settled.value_or(Indexes()))
      message.add_settled(index);
    std::optional<bool> installed;
    PendingInstall install(lanes->at(0), *disk.log, refusals);
    install.take(message, [&](bool good) { installed = good; });
    disk.mailbox.pump_until([&] { return installed.has_value(); });
    return installed.value_or(false);
  }

  storage::TempDir dir;
  storage::TestStore disk{dir.path()};
  PendingInstall::Refusals refusals;
  std::uint64_t leader_term = 1;
};

TEST_F(SnapshotInstallTest, IsRefusedUntilEveryNamedEntryComes) {
  EXPECT_FALSE(installs({11, 12}, Indexes{}));
  EXPECT_FALSE(installs({12, 13}, Indexes{}));
  EXPECT_FALSE(installs({13}, Indexes{11, 11}));
  EXPECT_TRUE(installs({11, 12, 13}, Indexes{}));
}

TEST_F(SnapshotInstallTest, MayLackTheEntriesThatTheSenderListsAsSettled) {
  EXPECT_TRUE(installs({13}, Indexes{11, 12}));
}

TEST_F(SnapshotInstallTest, FromThePreviousReleaseIsRefusedWhileTheSameEntryIsMissing) {
  EXPECT_FALSE(installs({11, 12}, std::nullopt));
  EXPECT_FALSE(installs({11, 12}, std::nullopt));
  EXPECT_TRUE(installs({12, 13}, std::nullopt));
}

TEST_F(SnapshotInstallTest, FromAnotherLeaderOfThePreviousReleaseIsRefusedForAnotherGap) {
  EXPECT_FALSE(installs({11, 12}, std::nullopt));
  ++leader_term;
  EXPECT_FALSE(installs({12, 13}, std::nullopt));
  EXPECT_FALSE(installs({12, 13}, std::nullopt));
}

TEST_F(SnapshotInstallTest, MayLackOnlyEntriesFromBeforeAForcedRecovery) {
  fixture.run(catalog::RaiseLevel{catalog::recovery_marks_level});
  fixture.run(catalog::PutParameter{"", catalog::internal_component,
                                    catalog::recovery_mark(GroupId(1)), "[1,12]"});
  fixture.run(catalog::Recover{
      .cluster_id = 8, .former_ids = {7}, .survivors = {NodeId(1)}, .groups = {{GroupId(1)}}});
  tell_catalog();
  EXPECT_FALSE(installs({11, 12}, std::nullopt));
  ++leader_term;
  EXPECT_TRUE(installs({13}, std::nullopt));
}

}  // namespace
}  // namespace warren::cluster
