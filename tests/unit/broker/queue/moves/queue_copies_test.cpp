#include "broker/queue/moves/queue_copies.h"

#include <gtest/gtest.h>

#include <array>
#include <vector>

#include "broker/queue/moves/move_payloads.h"
#include "broker/queue/moves/moved_state.h"
#include "broker/queue/state/invariants.h"
#include "tests/unit/broker/queue/snapshots.h"

namespace warren::queue {
namespace {

// The source's clock reads 1,000 when the target's reads 6,000.
class QueueCopiesTest : public testing::Test {
 protected:
  static constexpr QueueId moving{7};
  static constexpr SessionId mover{NodeId(1), Incarnation(2)};
  static constexpr std::int64_t shift_ms = 5'000;

  QueueCopiesTest() {
    settings_.message_ttl_ms = 60'000;
    settings_.duplicates.keys = 100;
    source_.create(moving, settings_, effects_);
    for (std::uint32_t slot = 0; slot < 6; ++slot)
      publish(source_, {EntryIndex(3), Slot(slot)}, slot + 1, slot == 5 ? 2'000 : 0);
    target_.set_time(Stamp(6'000));
    step(MoveAction::start, CopyStart{CatalogIndex(8), shift_ms}.encode());
  }

  void publish(Machine& machine, MessageId id, std::uint64_t key, std::uint64_t delay_ms = 0) {
    const std::array queues{moving};
    Enqueue command;
    command.message = id;
    command.size = 10;
    command.stamp = Stamp(&machine == &source_ ? 1'000 : 6'000);
    command.queues = queues;
    command.delay_ms = delay_ms;
    command.duplicate = {key, key};
    machine.enqueue(command, effects_);
  }
  // Every step goes through a snapshot.
  OutcomeCode step(MoveAction action, std::string payload = {}, std::size_t bodies = 0) {
    const MessageId next{++entry_, Slot(static_cast<std::uint32_t>(bodies))};
    const Outcome outcome =
        target_.move({{}, action, moving, epoch_, std::move(payload)}, mover, next, effects_);
    EXPECT_EQ(broken_invariant(target_), "");
    target_ = copy_by_snapshot(target_);
    target_.set_time(Stamp(6'000));
    return outcome.code;
  }
  OutcomeCode copy(Ordinal from, std::size_t count) {
    CopiedPage page{.from = from};
    source_.find(moving)->messages.read(from, count, page.messages);
    page.keys.resize(page.messages.size());
    return step(MoveAction::copy, page.encode(), page.messages.size());
  }
  void copy_delayed() {
    const CopiedPage page{.messages = {{.id = {EntryIndex(3), Slot(5)}}}, .keys = {OrderKey()}};
    step(MoveAction::copy_aside, page.encode(), 1);
  }
  OutcomeCode complete() {
    const QueueRecord& record = *source_.find(moving);
    MovedState state{.shift_ms = shift_ms, .sessions = {mover}};
    state.capture(source_, record);
    step(MoveAction::trim, LiveRuns::of(record.messages).encode());
    step(MoveAction::add_state, state.encode());
    return step(MoveAction::complete);
  }

  Settings settings_;
  Machine source_, target_;
  Effects effects_;
  EntryIndex entry_{100};
  CatalogIndex epoch_{10};
};

TEST_F(QueueCopiesTest, TheInstalledQueueHasTheSourcesStateOnTheTargetsClock) {
  ASSERT_EQ(copy(Ordinal(0), 3), OutcomeCode::ok);
  ASSERT_EQ(copy(Ordinal(0), 5), OutcomeCode::ok);  // as from a new leader
  copy_delayed();
  const std::array acknowledged{MessageId{EntryIndex(3), Slot(1)}};
  const std::array returned{MessageId{EntryIndex(3), Slot(2)}};
  const std::string annotations = encode_annotations({{"x-opt-a", "1"}});
  source_.settle(moving, SettleKind::ack, acknowledged, effects_);
  source_.settle(moving, SettleKind::requeue_reject, returned, effects_, annotations);
  ASSERT_EQ(complete(), OutcomeCode::ok);
  EXPECT_EQ(target_.find(moving), nullptr);

  target_.create(moving, settings_, effects_);
  EXPECT_EQ(broken_invariant(target_), "");
  EXPECT_EQ(target_.queues().size(), 1u);
  EXPECT_EQ(target_.queues().forgotten(), epoch_);
  const QueueRecord& record = *target_.find(moving);
  EXPECT_FALSE(record.messages.find(Ordinal(1)));
  EXPECT_EQ(record.messages.find(Ordinal(4))->deadline, Stamp(66'000));
  EXPECT_EQ(target_.next_due(), Stamp(8'000));
  EXPECT_EQ(target_.queues().returns(moving, Ordinal(2)).failed, 1u);
  EXPECT_EQ(target_.annotations().find(moving, record.messages.find(Ordinal(2))->id), annotations);
  EXPECT_EQ(target_.moves().unclaimed().at(moving), std::vector{mover});
  publish(target_, {EntryIndex(200), Slot(0)}, 2);  // a duplicate of the acknowledged message
  EXPECT_EQ(record.messages.size(), 4u);
}

TEST_F(QueueCopiesTest, ACopyThatLacksAMessageIsNotCompleted) {
  EXPECT_EQ(copy(Ordinal(2), 3), OutcomeCode::rejected);
  copy(Ordinal(0), 4);
  copy_delayed();
  EXPECT_EQ(complete(), OutcomeCode::rejected);
}

TEST_F(QueueCopiesTest, ACopyThatLacksADelayedMessageIsNotCompleted) {
  copy(Ordinal(0), 5);
  EXPECT_EQ(complete(), OutcomeCode::rejected);
}

TEST_F(QueueCopiesTest, OnlyALaterEpochChangesACompleteCopy) {
  copy(Ordinal(0), 5);
  copy_delayed();
  ASSERT_EQ(complete(), OutcomeCode::ok);
  const std::string restart = CopyStart{CatalogIndex(8), shift_ms, true}.encode();
  EXPECT_EQ(step(MoveAction::start, restart), OutcomeCode::rejected);
  epoch_ = CatalogIndex(9);
  EXPECT_EQ(step(MoveAction::discard), OutcomeCode::rejected);
  EXPECT_TRUE(target_.copies().all().at(moving).is_complete);

  epoch_ = CatalogIndex(11);
  EXPECT_EQ(step(MoveAction::discard), OutcomeCode::ok);
  EXPECT_EQ(target_.live_entries().size(), 0u);
  EXPECT_EQ(target_.queues().size(), 0u);
}

TEST_F(QueueCopiesTest, AQueueThatHasLeftCanReturnButNotUnderAnOldCatalog) {
  source_.move({{}, MoveAction::pause, moving, epoch_}, mover, {}, effects_);
  const MoveStep back{
      {}, MoveAction::start, moving, CatalogIndex(20), CopyStart{CatalogIndex(20)}.encode()};
  EXPECT_EQ(source_.move(back, mover, {}, effects_).code, OutcomeCode::in_use);
  source_.remove(moving, CatalogIndex(12), effects_);
  EXPECT_EQ(source_.queues().forgotten(), CatalogIndex(12));
  EXPECT_EQ(source_.move(back, mover, {}, effects_).code, OutcomeCode::ok);
  EXPECT_FALSE(source_.queues().was_removed(moving));
}

TEST_F(QueueCopiesTest, KeysThatEndWithTheirMessagesMoveWithThem) {
  settings_.duplicates = {.keys_end_with_messages = true};
  source_ = Machine();
  source_.create(moving, settings_, effects_);
  publish(source_, {EntryIndex(3), Slot(0)}, 1);
  publish(source_, {EntryIndex(3), Slot(5)}, 2, 2'000);
  copy(Ordinal(0), 1);
  copy_delayed();
  ASSERT_EQ(complete(), OutcomeCode::ok);
  target_.create(moving, settings_, effects_);
  target_.release_due(Stamp(8'000), effects_);
  const QueueRecord& record = *target_.find(moving);
  for (const std::uint64_t key : {1, 2}) {
    EXPECT_TRUE(record.message_keys->contains({key, key}));
    const std::array oldest{record.messages.find(Ordinal(key - 1))->id};
    target_.settle(moving, SettleKind::ack, oldest, effects_);
    EXPECT_FALSE(record.message_keys->contains({key, key}));
  }
}

}  // namespace
}  // namespace warren::queue
