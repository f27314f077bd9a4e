#include "broker/protocols/kafka/transactions/transaction_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/groups/field_codec.h"
#include "broker/protocols/kafka/groups/group_command.h"
#include "broker/protocols/kafka/transactions/transaction_limits.h"
#include "broker/protocols/kafka/transactions/transaction_watch.h"
#include "tests/unit/broker/catalog/fixture.h"

namespace warren::kafka {
namespace {

using enum ErrorCode;

// A table with its leader, whose commands are applied at once. Markers are applied by mark().
class KafkaTransactions : public catalog::CatalogTest {
 protected:
  using State = TransactionState;
  static constexpr bool commit = true, abort = false;

  KafkaTransactions() {
    key = group_key(*catalog_.snapshot(), "/", "t");
    fail_over();
    producer = init().producer();
  }

  // The new leader has only the changes that were saved.
  void fail_over() {
    std::vector<StatePart> changes, whole;
    table.take_changes(false, changes);
    table.snapshot(whole);
    for (const auto& [name, bytes] : changes)
      if (bytes)
        saved[name] = *bytes;
      else
        saved.erase(name);
    EXPECT_EQ(saved.size(), whole.size());
    for (const auto& [name, bytes] : whole)
      EXPECT_EQ(saved[name], bytes);
    const std::size_t memory = std::exchange(table, {}).memory_bytes();
    for (const auto& [name, bytes] : saved)
      EXPECT_TRUE(table.restore(name, bytes));
    EXPECT_EQ(table.memory_bytes(), memory);
    const auto report = [this](const TransactionWorkDue& work) {
      marker_reports += std::ssize(work.unmarked);
      for (const TransactionCommand& command : work.commands)
        apply(command);
    };
    watch = std::make_unique<TransactionWatch>(
        table, queue::StampClock{now, clock.stamp(now)},
        TransactionWatch::Ports{report, [] { return raft_group::WallOffset(); }});
    pass(0);
  }
  void TearDown() override { fail_over(); }

  TransactionOutcome apply(const TransactionCommand& command) {
    queue_group::PartChanges changes;
    const TransactionOutcome outcome =
        table.apply(decode_transaction_command(encode_transaction_command(command)).value(),
                    {{NodeId(1), Incarnation(1)}, clock.stamp(now), changes});
    watch->on_applied(changes);
    return TransactionOutcome::decode(outcome.encode());
  }
  void pass(int ms) {
    const BootTime end = now + Milliseconds(ms);
    while (watch->next_deadline() <= end) {
      now = std::max(now, watch->next_deadline());
      watch->turn(*catalog_.snapshot(), now);
    }
    now = end;
  }
  TransactionOutcome run(TransactionAction action) {
    const auto outcome =
        apply({key, std::move(action), catalog_.index(), recovery, connection, seen});
    pass(0);
    return outcome;
  }
  void ask(const TransactionQuery& query, const queue_group::PartAnswer& answer) {
    EXPECT_TRUE(
        watch->take_query({}, {transaction_part_id, Bytes(encode_fields(query))}, answer, now));
  }
  void await(bool to_commit) {
    is_ready.reset();
    ask(transaction_query::Await{key, to_commit},
        [this](const auto& bytes) { is_ready = decode_fields<bool>(bytes->view()); });
  }

  const TransactionalId& id() const { return table.by_slot().at(table.slots().at(key)); }
  TransactionOutcome init(std::optional<ProducerEpoch> present = {}) {
    return run(transaction_action::Init{++last_id, 10'000, 600'000, present});
  }
  TransactionOutcome add(std::uint64_t stream = 7) {
    return run(transaction_action::Add{producer, {{QueueId(stream)}}});
  }
  TransactionOutcome end(bool commits, std::uint64_t number) {
    return run(transaction_action::End{producer, commits, false, number});
  }
  TransactionOutcome end_epoch(bool commits) {
    return run(transaction_action::End{producer, commits, true});
  }
  void mark() { run(transaction_action::Complete{id().transaction}); }

  const queue::StampClock clock{BootTime(0), Stamp(1'000'000)};
  BootTime now{0};
  TransactionTable table;
  std::map<std::string, std::string> saved;
  std::unique_ptr<TransactionWatch> watch;
  TransactionKey key;
  ProducerEpoch producer;
  std::uint64_t recovery = 0, connection = 1, seen = 0;
  std::int64_t last_id = 0, marker_reports = 0;
  std::optional<bool> is_ready;
};

TEST_F(KafkaTransactions, ADecisionIsFinalAndItsMarkersAreRepeated) {
  EXPECT_EQ(end(commit, 0).error, invalid_txn_state);
  EXPECT_EQ(end(commit, add().value).error, none);
  EXPECT_EQ(end(commit, 0).error, none);
  EXPECT_EQ(end(abort, 1).error, invalid_txn_state);
  EXPECT_EQ(run(transaction_action::Abort()).error, invalid_txn_state);
  EXPECT_EQ(add().error, concurrent_transactions);
  EXPECT_EQ(init().error, concurrent_transactions);
  EXPECT_EQ(marker_reports, 1);
  fail_over();
  pass(20'000);
  EXPECT_EQ(marker_reports, 42);
  run(transaction_action::Expire{true});
  mark();
  EXPECT_EQ(id().state, State::complete_commit);
}

TEST_F(KafkaTransactions, LateCommandsDoNotAffectTheNextTransaction) {
  end(commit, add().value);
  const TransactionNumber first = id().transaction;
  mark();
  EXPECT_EQ(add().value, 2u);
  EXPECT_EQ(end(commit, 1).error, unseen_transaction);
  EXPECT_EQ(run(transaction_action::Abort{first}).error, invalid_txn_state);
  run(transaction_action::Expire());
  EXPECT_EQ(end(abort, 2).error, none);
  run(transaction_action::Complete{first});
  EXPECT_EQ(id().state, State::prepare_abort);
}

TEST_F(KafkaTransactions, AnEndThatRaisesTheEpochMayBeRepeatedUntilTheNextTransaction) {
  add();
  const ProducerEpoch next = end_epoch(commit).producer();
  EXPECT_EQ(next, (ProducerEpoch{1, 1}));
  mark();
  EXPECT_EQ(end_epoch(commit).producer(), next);
  EXPECT_EQ(end_epoch(abort).error, invalid_txn_state);
  EXPECT_EQ(add().error, producer_fenced);
  run(transaction_action::Add{next, {{QueueId(7)}}});
  EXPECT_EQ(end_epoch(commit).error, producer_fenced);
}

TEST_F(KafkaTransactions, AnAbortThatOvertakesTheFirstWriteFencesIt) {
  EXPECT_EQ(end_epoch(commit).error, invalid_txn_state);
  EXPECT_EQ(end_epoch(abort).producer().epoch, 1);
  EXPECT_EQ(add().error, producer_fenced);
}

TEST_F(KafkaTransactions, ASuccessorFencesOnlyWhileItsClientWaits) {
  add();
  connection = 2;
  const TransactionOutcome conflict = init();
  EXPECT_EQ(conflict.error, write_conflict);
  EXPECT_TRUE(id().is_open());
  seen = conflict.value;
  EXPECT_EQ(init().error, concurrent_transactions);
  EXPECT_EQ(id().marker_epoch, 1);
  mark();
  EXPECT_EQ(init(producer).error, producer_fenced);
  EXPECT_EQ(end_epoch(abort).error, producer_fenced);
  EXPECT_EQ(init().producer(), (ProducerEpoch{1, 2}));
  connection = 3;
  EXPECT_EQ(init().error, write_conflict);
}

TEST_F(KafkaTransactions, AProducerRaisesItsOwnEpochOnce) {
  add();
  EXPECT_EQ(init(producer).error, concurrent_transactions);
  mark();
  const ProducerEpoch next = init(producer).producer();
  EXPECT_EQ(next, (ProducerEpoch{1, 1}));
  EXPECT_EQ(init(producer).producer(), next);
  const ProducerEpoch old = std::exchange(producer, next);
  add();
  EXPECT_EQ(init(old).error, producer_fenced);
  EXPECT_TRUE(id().is_open());
}

TEST_F(KafkaTransactions, AnExhaustedEpochGetsANewProducerId) {
  for (int epoch = 1; epoch < INT16_MAX; ++epoch)
    producer = end_epoch(abort).producer();
  add();
  const ProducerEpoch next = end_epoch(commit).producer();
  EXPECT_GT(next.id, 1);
  EXPECT_EQ(next.epoch, 0);
  EXPECT_EQ(id().transaction.producer_id, 1);
  EXPECT_EQ(id().marker_epoch, INT16_MAX);
  EXPECT_EQ(end_epoch(commit).producer(), next);
}

TEST_F(KafkaTransactions, NeitherFailoversNorWritesPostponeTheTimeout) {
  for (int second = 0; second < 10; ++second) {
    EXPECT_EQ(add().error, none);
    fail_over();
    pass(1000);
  }
  EXPECT_EQ(id().state, State::prepare_abort);
  mark();
  EXPECT_EQ(end(commit, 1).error, producer_fenced);
  EXPECT_EQ(end_epoch(commit).error, producer_fenced);
  EXPECT_EQ(init(producer).producer().epoch, 1);
}

TEST_F(KafkaTransactions, AnIdleIdExpires) {
  pass(599'000);
  fail_over();
  EXPECT_NE(table.find(key), nullptr);
  pass(60'000);
  EXPECT_EQ(table.memory_bytes(), 0u);
  EXPECT_EQ(add().error, invalid_producer_id_mapping);
  EXPECT_EQ(init(producer).producer(), (ProducerEpoch{2, 0}));
}

TEST_F(KafkaTransactions, TheIdOfADeletedVhostStaysUntilItsMarkersAreApplied) {
  add();
  ok(catalog::DeleteVhost{"/"});
  fail_over();
  pass(60'000);
  EXPECT_EQ(id().state, State::prepare_abort);
  mark();
  pass(60'000);
  EXPECT_EQ(table.find(key), nullptr);
}

TEST_F(KafkaTransactions, AHoldExpiresAndTheCountOfCommitsShowsThat) {
  const transaction_action::HoldCommits hold{2000};
  add();
  EXPECT_EQ(run(hold).value, 0u);
  fail_over();
  await(true);
  pass(1999);
  EXPECT_EQ(is_ready, false);
  EXPECT_EQ(end(commit, 1).error, concurrent_transactions);
  pass(1);
  EXPECT_EQ(end(commit, 1).error, none);
  EXPECT_EQ(run(hold).error, concurrent_transactions);
  mark();
  EXPECT_EQ(end(abort, add().value).error, none);
  mark();
  await(true);
  EXPECT_EQ(run(transaction_action::HoldCommits()).value, 1u);
  EXPECT_EQ(is_ready, true);
}

TEST_F(KafkaTransactions, AWaitEndsWithItsOwnMarkers) {
  end(commit, add().value);
  await(false);
  ask(transaction_query::Marked{key, {producer.id, 0}}, [](const auto&) {});
  EXPECT_EQ(is_ready, std::nullopt);
  ask(transaction_query::Marked{key, id().transaction}, [](const auto&) {});
  EXPECT_EQ(is_ready, true);
}

TEST_F(KafkaTransactions, ARecoveryAbortsAndRetiresTheProducerId) {
  using transaction_action::Resolve;
  end(commit, add().value);
  mark();
  add();
  recovery = 1;
  EXPECT_EQ(end(commit, 2).error, producer_fenced);
  EXPECT_EQ(run(Resolve{{1, 2}}).value, Resolve::unfinished);
  mark();
  EXPECT_EQ(run(Resolve{{1, 2}}).value, Resolve::gone);
  EXPECT_EQ(run(Resolve{{1, 1}}).value, Resolve::committed);
  EXPECT_EQ(init(producer).error, producer_fenced);
  EXPECT_EQ(init().producer(), (ProducerEpoch{3, 0}));
}

TEST_F(KafkaTransactions, OnlyTheWritersOfAStreamAreAborted) {
  add(7);
  EXPECT_EQ(run(transaction_action::AbortWriters{{QueueId(8)}}).error, none);
  EXPECT_TRUE(id().is_open());
  EXPECT_EQ(run(transaction_action::AbortWriters{{QueueId(7)}}).error, concurrent_transactions);
  EXPECT_EQ(end(commit, 1).error, producer_fenced);
}

TEST_F(KafkaTransactions, AVhostWithTooManyIdsStopsNeitherItsProducersNorOtherVhosts) {
  do
    key.name = std::string(1000, 'x') + std::to_string(last_id);
  while (init().error == none && last_id < 10'000);
  EXPECT_EQ(init().error, transactions_full);
  EXPECT_LE(table.memory_bytes(), transaction_limits::shared_bytes);
  std::size_t listed = 0;
  for (std::optional<TransactionKey> from = TransactionKey(); from;)
    ask(transaction_query::List{.from = *from}, [&](const std::optional<Bytes>& bytes) {
      const TransactionPage page = decode_fields<TransactionPage>(bytes->view()).value();
      listed += page.transactions.size();
      from = page.next;
    });
  EXPECT_EQ(listed, table.slots().size());
  key.name = "t";
  transaction_action::Add wide{producer, {}};
  for (std::uint64_t stream = 1; stream <= 32'768; ++stream)
    wide.participants.streams.emplace_back(stream);
  EXPECT_EQ(run(wide).error, none);
  EXPECT_EQ(add(40'000).error, transactions_full);
  key.vhost = "other";
  EXPECT_EQ(init().error, none);
}

TEST_F(KafkaTransactions, NewIdsOfAFullVhostReplaceThoseThatWereUsedOnceAnHourAgo) {
  constexpr std::uint32_t hour_ms = 3'600'000;
  const auto key_of = [&](int number) {
    return TransactionKey{key.vhost, key.vhost_id,
                          std::string(1000, 'x') + std::to_string(10'000 + number)};
  };
  const auto start = [&](int number, std::uint32_t timeout_ms = 1000) {
    key = key_of(number);
    const auto outcome = run(transaction_action::Init{++last_id, timeout_ms, UINT32_MAX});
    producer = outcome.producer();
    return outcome.error;
  };
  const auto use = [&] {
    end(commit, add().value);
    mark();
  };
  pass(660'000);
  constexpr int reused = 0, unmarked = 1, patient = 2, oldest = 3;
  start(reused);
  use();
  use();
  start(unmarked);
  end(commit, add().value);
  start(patient, 2 * hour_ms);
  start(oldest);
  use();
  pass(1);
  int next = oldest + 1;
  while (next < 10'000 && start(next) == none)
    ++next;
  now += Milliseconds(hour_ms - 2);
  EXPECT_EQ(start(next), transactions_full);
  now += Milliseconds(1);
  fail_over();
  EXPECT_EQ(start(next), none);
  EXPECT_EQ(table.find(key_of(oldest)), nullptr);
  EXPECT_EQ(start(++next), transactions_full);
  now += Milliseconds(1);
  EXPECT_LT(table.usage(clock.stamp(now)).at(0).bytes, 5 * 2500u);
  EXPECT_EQ(start(next), none);
  for (const int kept : {reused, unmarked, patient, oldest + 2})
    EXPECT_NE(table.find(key_of(kept)), nullptr) << kept;
  EXPECT_LE(table.memory_bytes(), transaction_limits::shared_bytes);
}

}  // namespace
}  // namespace warren::kafka
