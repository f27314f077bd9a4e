#include "broker/queue_group/queue_parts.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/queue/state/invariants.h"
#include "broker/queue_group/queue_state.h"
#include "tests/unit/broker/queue/snapshots.h"
#include "tests/unit/broker/queue_group/snapshotted_group.h"

namespace warren::queue_group {
namespace {

constexpr QueueId long_queue(1);

// The bytes of one snapshot after each kind of traffic.
std::map<std::string, std::size_t> snapshot_bytes_at(std::uint64_t segments) {
  constexpr std::uint64_t span = QueueParts::default_span;
  SnapshottedGroup group(span);
  group.reach_level_3();
  group.create(long_queue);
  for (std::uint64_t i = 0; i < segments; ++i)
    group.publish(long_queue, span);
  EXPECT_GT(group.snapshot(), segments * span);
  std::map<std::string, std::size_t> bytes;
  group.publish(long_queue, 5000);
  bytes["filling"] = group.snapshot();
  group.publish(long_queue, 5000);
  group.drop(long_queue, 0, 5000);
  bytes["steady flow"] = group.snapshot();
  group.drop(long_queue, 0, 5000);
  bytes["draining"] = group.snapshot();
  group.drop(long_queue, segments / 2 * span, 1);
  bytes["a removal in the middle"] = group.snapshot();
  EXPECT_TRUE(group.restart());
  group.drop(long_queue, 1, 5000);
  bytes["draining behind a held message, after a restart"] = group.snapshot();
  EXPECT_TRUE(group.disk == group.expected_parts());
  return bytes;
}

TEST(QueueParts, ASnapshotsSizeDoesNotDependOnTheBacklog) {
  const auto small = snapshot_bytes_at(4);
  for (const auto& [traffic, bytes] : snapshot_bytes_at(64))
    EXPECT_LT(bytes, small.at(traffic) * 21 / 20) << traffic;
}

TEST(QueueParts, SegmentsWaitForLevel3) {
  SnapshottedGroup group(4);
  group.create(long_queue);
  group.publish(long_queue, 10);
  group.snapshot();
  ASSERT_EQ(group.disk.size(), 2u);
  EXPECT_EQ(group.disk.rbegin()->second, group.reference.machine().encoded_queue(long_queue));
  group.reach_level_3();
  group.snapshot();
  ASSERT_TRUE(group.restart());
  group.publish(long_queue, 1);
  group.snapshot();
  EXPECT_EQ(group.disk.size(), 4u);
  EXPECT_EQ(group.disk, group.expected_parts());
}

TEST(QueueParts, SegmentsFromAFullRewriteAreDeletedWithTheirQueue) {
  SnapshottedGroup group(4);
  group.create(long_queue);
  group.publish(long_queue, 10);
  group.snapshot();
  group.reach_level_3();
  group.snapshot(true);
  ASSERT_EQ(group.disk.size(), 4u);
  group.apply({.removed = {{long_queue, CatalogIndex(2)}}});
  group.snapshot(true);
  EXPECT_EQ(group.disk.size(), 1u);
}

TEST(QueueParts, AMissingTruncatedRepeatedOrOutdatedPartIsRefused) {
  SnapshottedGroup group(4);
  group.reach_level_3();
  group.create(long_queue);
  group.publish(long_queue, 14);
  group.snapshot();
  const auto outdated = *group.disk.lower_bound("m");
  group.drop(long_queue, 0, 1);
  group.snapshot();
  const SnapshottedGroup::PartMap intact = group.disk;
  for (const auto& [key, bytes] : intact) {
    group.disk.erase(key);
    EXPECT_FALSE(group.restart());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      group.disk[key] = bytes.substr(0, size);
      EXPECT_FALSE(group.restart()) << size;
    }
    group.disk[key] = group.disk[key + "2"] = bytes;
    EXPECT_FALSE(group.restart());
    group.disk = intact;
  }
  EXPECT_TRUE(group.restart());
  group.disk[outdated.first] = outdated.second;
  EXPECT_FALSE(group.restart());
}

// By its id, a queue is plain, has priorities, or is a stream. A removed one gets a successor.
void change_at_random(SnapshottedGroup& group, QueueId& id) {
  queue::Settings settings;
  if (id.value % 3 == 1) settings.max_priority = 2;
  if (id.value % 3 == 2) settings.stream = queue::Retention{.max_octets = 2000};
  group.create(id, settings);
  const std::uint64_t choice = group.draw(40);
  if (choice == 0) {
    group.apply({.removed = {{id, CatalogIndex(1000)}}});
    id = id.next(3);
  } else if (choice == 1) {
    group.send({queue::Purge{{}, id}}, {.spared = {group.messages(id, group.draw(50), 3)}});
  } else if (choice < 20) {
    const std::uint64_t skip = choice < 10 ? 0 : group.draw(200);
    group.drop(id, skip, 1 + group.draw(40));
  } else {
    group.publish(id, 1 + group.draw(60), choice < 24 ? 100 : 0);
  }
}

TEST(QueueParts, SnapshotsAndRestartsAtAnyTimeKeepReplicasIdentical) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    SnapshottedGroup group(std::uint64_t{1} << (seed % 8), seed);
    std::vector<QueueId> ids{QueueId(1), QueueId(2), QueueId(3)};
    const std::uint64_t upgrade_at = group.draw(60);
    for (std::uint64_t step = 0; step < 200; ++step) {
      if (step == upgrade_at) group.reach_level_3();
      change_at_random(group, ids[group.draw(3)]);
      if (group.draw(4) == 0) group.snapshot(group.draw(10) == 0);
      if (group.draw(10) != 0) continue;
      ASSERT_TRUE(group.restart()) << step;
      ASSERT_EQ(queue::broken_invariant(group.state->machine()), "") << step;
      ASSERT_EQ(queue::snapshot_of(group.state->machine()),
                queue::snapshot_of(group.reference.machine()));
      ASSERT_EQ(group.state->digest(), group.reference.digest()) << step;
    }
    group.snapshot();
    ASSERT_EQ(group.disk, group.expected_parts());
  }
}

}  // namespace
}  // namespace warren::queue_group
