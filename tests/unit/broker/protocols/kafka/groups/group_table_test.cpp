#include "broker/protocols/kafka/groups/group_table.h"

#include <map>

#include "broker/protocols/kafka/groups/group_backup.h"
#include "tests/unit/broker/protocols/kafka/groups/group_rig.h"

namespace warren::kafka {
namespace {

using namespace std::chrono_literals;
using enum ErrorCode;

using KafkaOffsets = GroupRig;

TEST_F(KafkaOffsets, ASimpleConsumerCommitsOnlyWhileTheGroupIsEmpty) {
  EXPECT_EQ(commit("a", 1, 5), group_id_not_found);
  EXPECT_EQ(commit("", -1, 5), none);
  form({"a"});
  EXPECT_EQ(commit("", -1, 6), unknown_member_id);
  EXPECT_EQ(committed("a"), 5);
}

TEST_F(KafkaOffsets, AMemberCommitsUntilTheNextGenerationBeginsAndAgainOnceItIsAssigned) {
  form({"a"});
  join("b");
  EXPECT_EQ(commit("a", 1, 5), none);
  join("a");
  EXPECT_EQ(commit("a", 1, 6), illegal_generation);
  EXPECT_EQ(commit("a", 2, 6), rebalance_in_progress);
  sync("a");
  connection = 2;
  EXPECT_EQ(commit("b", 2, 4), none);
  EXPECT_EQ(committed("a"), 4);
}

TEST_F(KafkaOffsets, AnotherConnectionMustHaveSeenTheOffsetThatItReplaces) {
  run(offsets("a", 1));
  connection = 2;
  const GroupOutcome first = run(offsets("a", 3));
  EXPECT_EQ(first.error, write_conflict);
  EXPECT_EQ(run(offsets("b", 3)).error, none);
  EXPECT_EQ(run(offsets("a", 3), first.value).error, none);
  connection = 1;
  EXPECT_EQ(run(offsets("a", 2)).error, write_conflict);
  EXPECT_EQ(run(offsets("a", 2), first.value).error, write_conflict);
  EXPECT_EQ(run(group_action::Delete()).error, write_conflict);
  EXPECT_EQ(run(group_action::DeleteOffsets{"a", {0}}).error, write_conflict);
  EXPECT_EQ(committed("a"), 3);
}

TEST_F(KafkaOffsets, OffsetsAreDeletedUnlessAMemberMayUseThem) {
  EXPECT_EQ(run(group_action::DeleteOffsets{"a", {0}}).error, group_id_not_found);
  run(offsets("a", 1));
  run(offsets("b", 1));
  form({"m"});
  EXPECT_EQ(run(group_action::Delete()).error, non_empty_group);
  EXPECT_EQ(run(group_action::DeleteOffsets{"a", {0}}).error, group_subscribed_to_topic);
  EXPECT_EQ(run(group_action::DeleteOffsets{"b", {0, -1, 7}}).error, none);
  EXPECT_EQ(committed("b"), std::nullopt);
  run(group_action::Leave{{"m"}});
  Join worker = request("w");
  worker.protocol_type = "connect";
  run(worker);
  EXPECT_EQ(run(group_action::DeleteOffsets{"b", {0}}).error, non_empty_group);
}

TEST_F(KafkaOffsets, OffsetsExpireIfUnsubscribedOrAfterTheLastMemberHasLeft) {
  retention_ms = 120'000;
  form({"m"});
  commit("m", 1, 5, "a");
  commit("m", 1, 5, "b");
  pass_with_heartbeats(119s, {"m"});
  EXPECT_EQ(committed("b"), 5);
  pass_with_heartbeats(61s, {"m"});
  EXPECT_EQ(committed("b"), std::nullopt);
  run(group_action::Leave{{"m"}});
  pass(119s);
  EXPECT_EQ(committed("a"), 5);
  pass(61s);
  EXPECT_EQ(table.find(key), nullptr);
  EXPECT_EQ(watch->next_deadline(), never);
}

TEST_F(KafkaOffsets, OffsetsEndWithTheirStreamAndGroupsWithTheirVhost) {
  const auto old_catalog = catalog_.snapshot();
  ok(catalog::PutVhost{"v"});
  key = group_key(*catalog_.snapshot(), "v", "g");
  declare("a", "v");
  declare("b", "v");
  run(offsets("a", 1));
  run(offsets("b", 1));
  EXPECT_FALSE(table.find(key)->sweep_due(*old_catalog, stamp()));
  ok(catalog::DeleteQueue{stream("a")});
  declare("a", "v");
  pass(GroupWatch::sweep_period);
  EXPECT_EQ(committed("a"), std::nullopt);
  EXPECT_EQ(committed("b"), 1);
  ok(catalog::DeleteVhost{"v"});
  ok(catalog::PutVhost{"v"});
  pass(GroupWatch::sweep_period);
  EXPECT_EQ(table.memory_bytes(), 0u);
}

TEST_F(KafkaOffsets, AFullHostRefusesNewOffsetsButUpdatesTheOthers) {
  group_action::Commit large = offsets("a", 1, 3'900);
  for (PartitionOffset& offset : large.topics[0].partitions)
    offset.metadata.resize(group_limits::offset_metadata_bytes);
  EXPECT_EQ(run(large).error, none);
  EXPECT_EQ(run(offsets("b", 1, 3'000)).error, invalid_commit_offset_size);
  EXPECT_EQ(committed("b"), std::nullopt);
  EXPECT_EQ(run(large).error, none);
}

TEST_F(KafkaOffsets, AVhostThatFillsTheHostLeavesRoomForItsMembersAndForOtherVhosts) {
  const auto fill = [this] {
    group_action::Commit more = offsets("a", 1, 10);
    for (PartitionOffset& offset : more.topics[0].partitions)
      offset.metadata.resize(group_limits::offset_metadata_bytes);
    const std::size_t before = table.memory_bytes();
    for (key.name = "0"; run(more).error == none;)
      key.name = std::to_string(table.by_key().size());
    return table.memory_bytes() - before;
  };
  EXPECT_NEAR(fill(), group_limits::shared_bytes, 50'000);
  Join large = request("m");
  large.protocols[0].metadata.resize(group_limits::guaranteed_bytes / 2);
  for (const char* vhost : {"/", "other"}) {
    key = {vhost, key.vhost_id, "first"};
    EXPECT_EQ(run(large).error, none);
    key.name = "second";
    EXPECT_EQ(run(large).error, group_max_size_reached);
  }
  GroupTable restored;
  for (const auto& [name, bytes] : snapshot_of(table))
    ASSERT_TRUE(restored.restore(name, bytes));
  queue_group::PartChanges changes;
  EXPECT_EQ(restored.apply({key, large}, term, {{}, stamp(), changes}).error,
            group_max_size_reached);

  for (int vhost = 0; vhost < 10; ++vhost) {
    key.vhost = "v" + std::to_string(vhost);
    ok(catalog::PutVhost{key.vhost, ""});
    declare("a", key.vhost);
    const std::size_t room = group_limits::host_bytes - table.memory_bytes();
    EXPECT_NEAR(fill(), std::min(room, group_limits::guaranteed_bytes), 50'000);
  }
}

TEST_F(KafkaOffsets, ASnapshotWritesOnlyWhatHasChanged) {
  EXPECT_EQ(save(), 0u);
  run(offsets("a", 1, 1'000));
  form({"m", "x/1"});
  save();
  EXPECT_EQ(save(), 0u);
  for (const std::int64_t offset : {2, 3}) {
    commit("m", 2, offset);
    EXPECT_EQ(save(), 2u);  // the counter and one block
  }
  pass(1min);
  run(group_action::DeleteOffsets{"a", {0, 999}});
  save(true);
  run(group_action::Delete());
  save();
  EXPECT_EQ(disk.size(), 1u);
}

TEST_F(KafkaOffsets, DamagedPartsAndCommandsAreRefused) {
  run(offsets("a", 1));
  form({"m"});
  GroupTable restored;
  for (const auto& [name, bytes] : snapshot_of(table)) {
    for (std::size_t size = 0; size < bytes.size(); ++size)
      EXPECT_FALSE(restored.restore(name, bytes.substr(0, size)));
    EXPECT_TRUE(restored.restore(name, bytes));
  }
  const std::string payload = encode_group_command({key, request("m")});
  for (std::size_t size = 0; size < payload.size(); ++size)
    EXPECT_FALSE(decode_group_command(payload.substr(0, size)));
  EXPECT_EQ(run(group_action::Commit{{{"a", {{-1, stream("a")}}}}}).error, invalid_request);
  EXPECT_EQ(GroupOutcome::decode({queue::OutcomeCode::session_ended}).error,
            coordinator_not_available);
}

TEST_F(KafkaOffsets, PagesOfAListingHaveEachOffsetOnce) {
  run(offsets("a", 1, 10'000));
  EXPECT_LT(table.memory_bytes(), 1'300'000u);
  key.name = "h";
  run(offsets("b", 2));
  ListQuery query{.detail = {.offsets = true}};
  std::vector<std::int32_t> partitions;
  for (int pages = 1;; ++pages) {
    const GroupPage page = list_page(table, query, stamp(), {});
    for (const ListedGroup& group : page.groups)
      for (const CommittedOffset& offset : group.description.offsets)
        partitions.push_back(offset.partition);
    ASSERT_EQ(page.next.has_value(), pages < 2);
    if (!page.next) break;
    query.from = *page.next;
  }
  ASSERT_EQ(partitions.size(), 10'001u);
  EXPECT_EQ(partitions[9'999], 9'999);
}

TEST_F(KafkaOffsets, ABackupIsListedInPagesByStream) {
  group_action::Commit large = offsets("a", 1, 300);
  for (PartitionOffset& offset : large.topics[0].partitions)
    offset.metadata.resize(group_limits::offset_metadata_bytes);
  run(large);
  run(offsets("b", 1));
  std::map<QueueId, int> items;
  int pages = 0;
  for (std::string cursor; pages == 0 || !cursor.empty(); ++pages) {
    const queue_group::PartBackupPage page = back_up_offsets(table, cursor);
    for (const auto& item : page.items)
      ++items[item.queue];
    cursor = page.cursor;
  }
  EXPECT_EQ(pages, 3);
  EXPECT_EQ(items, (std::map<QueueId, int>{{stream("a"), 300}, {stream("b"), 1}}));
}

TEST_F(KafkaOffsets, ARestoredOffsetFollowsItsStreamAndReplacesNoNewerOne) {
  run(offsets("a", 7));
  const std::string saved = back_up_offsets(table, "").items.at(0).bytes;
  const auto restore_to = [&](std::string_view name) {
    const auto command = restore_offset_command({.vhost = "/", .queue_name = name, .bytes = saved},
                                                *catalog_.snapshot(), 0);
    return apply(decode_group_command(command.value().command.payload).value()).error;
  };
  run(offsets("a", 9));
  EXPECT_EQ(restore_to("a"), none);
  EXPECT_EQ(committed("a"), 9);
  ok(catalog::DeleteQueue{stream("a")});
  declare("a");
  restore_to("a");
  restore_to("b");
  pass(GroupWatch::sweep_period);
  EXPECT_EQ(committed("a"), 7);
  EXPECT_EQ(committed("b"), 7);
}

TEST(KafkaConsumerProtocol, OnlyTheLeadingArrayIsRead) {
  using namespace std::string_view_literals;
  const auto assignment = "\0\3\0\0\0\1\0\1t\0\0\0\2\0\0\0\4\0\0\0\5user data"sv;
  EXPECT_EQ(assigned_topics(assignment), (std::vector<AssignedTopic>{{"t", {4, 5}}}));
  EXPECT_EQ(assigned_topics(assignment.substr(0, 20)), std::nullopt);
  EXPECT_EQ(subscribed_topics(assignment), std::vector{"t"sv});
  EXPECT_EQ(subscribed_topics("\0\0\x7f\0\0\0"sv), std::nullopt);
}

}  // namespace
}  // namespace warren::kafka
