#include "broker/queue/transactions/transaction_table.h"

#include <gtest/gtest.h>

#include "broker/queue/dispatch/dispatcher.h"
#include "broker/queue/state/invariants.h"
#include "broker/queue/transactions/transaction_codec.h"

namespace warren::queue {
namespace {

// The queue starts with message `old`. The work publishes `fresh` and acknowledges `old`.
class TransactionTableTest : public testing::Test {
 protected:
  using Action = TransactionAction;
  using Why = TransactionRefusal;
  static constexpr QueueId id{7};
  static constexpr SessionId owner{NodeId(1), Incarnation(2)};
  static constexpr MessageId old{EntryIndex(1), Slot(0)}, fresh{EntryIndex(3), Slot(0)};

  TransactionTableTest() {
    machine.create(id, {}, effects);
    machine.enqueue({.message = old, .size = 1, .queues = {&id, 1}}, effects);
    work.add({.message = fresh, .size = 1, .queues = {&id, 1}}, machine);
    work.settles.push_back({id, SettleKind::ack, {old}});
  }

  Why run(Action action, std::uint64_t time = 10) {
    TransactionStep step{{}, action, {owner, time, 1}, GroupId(1), 2};
    if (action == Action::decide) step.secondaries = {GroupId(2)};
    step.allows_partial = allows_partial;
    step.is_partial = is_partial;
    effects.clear();
    const Outcome outcome = machine.transact(step, work, effects);
    EXPECT_EQ(broken_invariant(machine), "");
    return static_cast<Why>(outcome.value);
  }
  bool has(MessageId message) const { return machine.find(id)->messages.find(message).has_value(); }
  void restart() {
    Machine restored;
    ASSERT_TRUE(restored.restore_group(machine.encoded_group()));
    ASSERT_TRUE(restored.restore_queue(*machine.encoded_queue(id)));
    EXPECT_EQ(restored.encoded_group(), machine.encoded_group());
    machine = std::move(restored);
  }
  void upload(std::uint32_t bytes) {
    work.publishes[0].upload = {owner, UploadId(5)};
    work.publishes[0].upload_bytes = 100;
    machine.add_part(work.publishes[0].upload, {{EntryIndex(2), Slot(0)}, bytes}, effects);
  }

  void find_queue_full() {
    work.publishes.clear();
    work.add({.message = fresh, .size = 1, .queues = {&id, 1}, .full = {&id, 1}}, machine);
  }

  bool allows_partial = false, is_partial = false;
  Machine machine;
  Effects effects;
  TransactionWork work;
};

TEST_F(TransactionTableTest, PreparedWorkSurvivesItsSessionAndASnapshotAndCommitsOnce) {
  upload(100);
  ASSERT_EQ(run(Action::prepare), Why::none);
  machine.end_session(owner, effects);
  restart();
  EXPECT_TRUE(has(old) && !has(fresh));
  run(Action::commit);
  run(Action::commit);
  run(Action::abort);
  EXPECT_TRUE(!has(old) && has(fresh));
  EXPECT_EQ(machine.find(id)->messages.octets(), 101u);
  EXPECT_TRUE(machine.transactions().empty());
}

TEST_F(TransactionTableTest, AnOperatorCannotDeleteWhatPreparedWorkSettles) {
  const auto remove = [this] {
    const MessageChange change{MessageAction::remove, old, Stamp()};
    return static_cast<ChangeResult>(machine.change_message(id, change, false, effects).value);
  };
  upload(100);
  run(Action::prepare);
  EXPECT_EQ(remove(), ChangeResult::held);
  run(Action::abort);
  EXPECT_EQ(remove(), ChangeResult::deleted);
}

TEST_F(TransactionTableTest, AbortFreesBodiesAndRequeues) {
  upload(100);
  run(Action::prepare);
  run(Action::abort);
  EXPECT_EQ(effects.returned.size(), 1u);
  EXPECT_EQ(machine.live_entries().size(), 1u);
  EXPECT_EQ(machine.transactions().reserved(id).messages, 0u);
}

TEST_F(TransactionTableTest, ALostPartRefusesAllWork) {
  upload(60);
  EXPECT_EQ(run(Action::decide), Why::incomplete);
  EXPECT_TRUE(has(old) && !has(fresh));
  EXPECT_EQ(machine.live_entries().size(), 1u);
}

TEST_F(TransactionTableTest, AStaleSettleRefusesAllWork) {
  work.settles.clear();
  EXPECT_EQ(run(Action::decide), Why::incomplete);
  EXPECT_FALSE(has(fresh));
}

TEST_F(TransactionTableTest, ResolveFencesItsIdAndOlderOnesButNoRecordedDecision) {
  EXPECT_EQ(run(Action::resolve, 10), Why::late);
  EXPECT_EQ(run(Action::resolve, 5), Why::late);
  restart();
  EXPECT_EQ(run(Action::decide, 9), Why::late);
  EXPECT_EQ(run(Action::decide, 10), Why::late);
  EXPECT_EQ(run(Action::decide, 11), Why::none);
  EXPECT_EQ(run(Action::resolve, 12), Why::late);
  restart();
  EXPECT_EQ(run(Action::resolve, 11), Why::none);
  run(Action::forget, 11);
  EXPECT_TRUE(machine.transactions().records().empty());
}

TEST_F(TransactionTableTest, AFullTableRefusesUntilWorkIsFinished) {
  TransactionWork large;
  large.settles.push_back({QueueId(8), {}, std::vector(TransactionTable::max_items, old)});
  machine.transact({{}, Action::prepare, {owner, 1, 1}, GroupId(1), large.items()}, large, effects);
  EXPECT_EQ(run(Action::prepare), Why::overloaded);
  run(Action::abort, 1);
  EXPECT_EQ(run(Action::prepare), Why::none);
}

TEST_F(TransactionTableTest, WorkThatAllowsAPartialResultNeitherFillsNorNeedsRoom) {
  TransactionWork large;
  large.settles.push_back({QueueId(8), {}, std::vector(TransactionTable::max_items, old)});
  TransactionStep step{{}, Action::prepare, {owner, 1, 1}, GroupId(1), large.items()};
  step.allows_partial = true;
  machine.transact(step, large, effects);
  step.allows_partial = false;
  step.id.time = 2;
  EXPECT_EQ(machine.transact(step, large, effects), Outcome());
  allows_partial = true;
  EXPECT_EQ(run(Action::prepare), Why::none);
}

TEST_F(TransactionTableTest, APartialDecisionRequeuesAndIsRemembered) {
  allows_partial = true;
  find_queue_full();
  EXPECT_EQ(run(Action::decide), Why::full);
  EXPECT_TRUE(has(old) && !has(fresh));
  EXPECT_EQ(effects.returned.size(), 1u);
  restart();
  EXPECT_EQ(run(Action::resolve), Why::full);
}

TEST_F(TransactionTableTest, AFullSecondaryDeadLettersOnlyAtTheCommit) {
  Settings settings;
  settings.overflow = Overflow::reject_publish_dlx;
  settings.dead_letters.emplace();
  machine.configure(id, settings, effects);
  allows_partial = true;
  find_queue_full();
  EXPECT_EQ(run(Action::prepare), Why::full);
  EXPECT_TRUE(machine.dead_letters().empty());
  restart();
  is_partial = true;
  run(Action::commit);
  EXPECT_FALSE(machine.dead_letters().empty());
  EXPECT_TRUE(has(old) && !has(fresh));
}

TEST_F(TransactionTableTest, AStaleSettleRefusesWorkThatAllowsAPartialResult) {
  allows_partial = true;
  work.settles.clear();
  EXPECT_EQ(run(Action::decide), Why::incomplete);
  EXPECT_FALSE(has(fresh));
}

TEST_F(TransactionTableTest, OnlyAPrimaryAcceptsPreparedMessages) {
  allows_partial = true;
  work.publishes[0].preparation.step = PrepareStep::commit;
  EXPECT_EQ(run(Action::prepare), Why::stale);
  EXPECT_EQ(run(Action::decide), Why::full) << "no queue has that message";
}

TEST_F(TransactionTableTest, ANewLeaderKeepsLocksAndReservedRoomAfterTheSessionEnds) {
  run(Action::prepare);
  Dispatcher leader(machine, {});
  leader.begin_term(Term(2), {}, {});
  machine.end_session(owner, effects);
  leader.on_applied(effects, {});
  EXPECT_EQ(leader.counts(id).ready, 0u);
  Settings limited;
  limited.max_length = 1;
  limited.overflow = Overflow::reject_publish;
  EXPECT_FALSE(leader.has_room(id, limited, {}, 1));
  run(Action::abort);
  leader.on_applied(effects, {});
  EXPECT_EQ(leader.counts(id).ready, 1u);
  EXPECT_EQ(leader.broken_invariant(), "");
}

TEST_F(TransactionTableTest, EveryFieldIsRestoredAndTruncationIsRefused) {
  work.publishes[0] = {fresh, 1, 2, 3, 4, 5, {}, 0, {6, 7}, "name", 8, {id}, {{"key", {9, 10}}}};
  run(Action::prepare);
  restart();
  const std::string bytes = machine.encoded_group();
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(Machine().restore_group(bytes.substr(0, size))) << size;
}

TEST_F(TransactionTableTest, TheEncodingOfAStepIsFixed) {
  ByteWriter out;
  encode_transaction_step(out, {{}, Action::decide, {owner, 3, 4}, GroupId(5), 6, {GroupId(7)}});
  EXPECT_EQ(out.str(), "\2\1\2\3\4\5\6\1\7");
  TransactionStep step;
  ByteReader unknown_action("\7\1\2\3\4\5\6\1\7");
  EXPECT_FALSE(decode_transaction_step(unknown_action, step));
}

}  // namespace
}  // namespace warren::queue
