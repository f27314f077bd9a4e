#include "broker/queue/state/message_keys.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <span>

#include "broker/base/ids.h"
#include "tests/unit/broker/queue/limits/limits_fixture.h"
#include "tests/unit/broker/queue/snapshots.h"

namespace warren::queue {
namespace {

class MessageKeysTest : public LimitsTest {
 protected:
  static constexpr DuplicateKey job{1, 7};

  MessageKeysTest() { start({.max_priority = 3, .duplicates = {.keys_end_with_messages = true}}); }
  MessageId send(std::uint64_t delay_ms = 0) {
    return world.publish(orders, 5, {}, 2, delay_ms, job);
  }
  std::uint64_t stored() const {
    const QueueRecord& record = *world.machine.find(orders);
    return record.messages.size() + record.aside();
  }
  void expect_new_key() {
    ASSERT_EQ(stored(), 0U);
    send();
    send();
    EXPECT_EQ(stored(), 1U);
  }
};

TEST_F(MessageKeysTest, AKeyOutlivesARequeueButNotAnAcknowledgement) {
  const MessageId first = send();
  world.apply_settle(orders, first, SettleKind::requeue_reject);
  send();
  EXPECT_EQ(stored(), 1U);
  world.apply_settle(orders, first);
  expect_new_key();
}

TEST_F(MessageKeysTest, AKeyEndsWhenItsMessageExpires) {
  world.publish(orders, 5, 100, {}, 0, job);
  world.run();
  world.pass(200);
  world.run();
  expect_new_key();
}

TEST_F(MessageKeysTest, AKeyFollowsADelayedMessageIntoTheQueue) {
  const MessageId first = send(100);
  send();
  world.pass(200);
  send();
  EXPECT_EQ(stored(), 1U);
  world.apply_settle(orders, first);
  expect_new_key();
}

TEST_F(MessageKeysTest, APurgeEndsTheKeysOfReadyAndDelayedMessages) {
  for (const std::uint64_t delay_ms : {0, 100}) {
    send(delay_ms);
    EXPECT_EQ(world.machine.purge(orders, {}, world.effects).value, 1U);
    world.applied();
  }
  expect_new_key();
}

TEST_F(MessageKeysTest, ARestoreDropsNoMessageAndTheKeyEndsWithTheLast) {
  const MessageId first = send();
  const RestoredState state{.as = RestoredAs::ready};
  const MessageId second{world.begin_entry(), Slot(0)};
  world.machine.enqueue(
      {.message = second, .queues = std::span(&orders, 1), .duplicate = job, .restored = &state},
      world.effects);
  world.apply_settle(orders, first);
  send();
  EXPECT_EQ(stored(), 1U);
  world.apply_settle(orders, second);
  expect_new_key();
}

TEST_F(MessageKeysTest, ASnapshotAndANewPolicyKeepTheKeys) {
  send();
  world.publish(orders, 5, {}, {}, 100, {2, 8});
  world.machine.configure(orders, {.duplicates = {.keys = 10}}, world.effects);
  const Machine copy = copy_by_snapshot(world.machine);
  const QueueRecord& record = *copy.find(orders);
  EXPECT_EQ(record.settings->duplicates, DuplicateWindow::Bounds{.keys_end_with_messages = true});
  EXPECT_TRUE(record.message_keys->contains(job));
  EXPECT_TRUE(record.message_keys->contains({2, 8}));
  EXPECT_EQ(snapshot_of(copy), snapshot_of(world.machine));
}

}  // namespace
}  // namespace warren::queue
