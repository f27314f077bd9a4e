// When a leader opens ledgers, and what it adds to them.
#include "broker/queue_group/leader/ledger_watch.h"

#include <gtest/gtest.h>

#include <memory>
#include <span>

#include "broker/catalog/level_6.h"
#include "broker/catalog/vhost_key.h"
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

class LeaderLedgers : public Link {
 protected:
  LeaderLedgers() {
    catalog::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = "counted";
    declare.durable = true;
    declare.node = NodeId(1);
    declare.incarnation = fixture.incarnation();
    declare.arguments = {{"x-dead-letter-exchange", "longstr", "dlx"}};
    q = fixture.run(declare).queue;
    update_catalog();
  }
  void update_catalog() {
    leader.set_catalog(fixture.snapshot(), {});
    client.set_catalog_index(fixture.index());
    settle();
  }
  void raise_level() {
    fixture.run(catalog::RaiseLevel{catalog::level_6});
    update_catalog();
  }
  void lose_a_dead_letter() {
    publish("m");
    settle();
    if (!consumed) consume(100);
    ack(deliveries.back(), SettleKind::reject);
    settle();
    const DeadLetterAnswer answer{q, leader.letters.back().number, true, {}, true};
    leader.host->on_letters(std::span(&answer, 1), now);
    settle();
  }
  const queue::Ledger& counts() const { return leader.state.machine().find(q)->ledger; }
};

TEST_F(LeaderLedgers, OpenWhenTheLevelIsRaised) {
  publish("before");
  settle();
  EXPECT_FALSE(counts().is_open());
  raise_level();
  EXPECT_EQ(counts().vhost(), catalog::vhost_key(*fixture.snapshot(), "/"));
  EXPECT_EQ(counts().opening(), 1u);
}

TEST_F(LeaderLedgers, ANewQueueOpensInTheEntryOfItsFirstMessage) {
  raise_level();
  const std::size_t entries = leader.log.size();
  publish("first");
  settle();
  EXPECT_EQ(leader.log.size(), entries + 1);
  EXPECT_EQ(counts().opening(), 0u);
  EXPECT_EQ(counts().received(), 1u);
}

TEST_F(LeaderLedgers, AQueueThatWasProposedBeforeTheRaiseOpensToo) {
  leader.slow_log = true;
  publish("before");
  settle();
  raise_level();
  leader.slow_log = false;
  settle();
  EXPECT_EQ(counts().opening(), 1u);
}

TEST_F(LeaderLedgers, ALostDeadLetterIsInTheLogOnlyFromLevel6) {
  lose_a_dead_letter();
  for (const auto& data : leader.log) {
    const QueueEntry entry = decode_entry(data).value();
    for (const DeadLetterDone& done : entry.dead_done)
      EXPECT_FALSE(done.lost_in);
  }
  raise_level();
  lose_a_dead_letter();
  EXPECT_EQ(counts().count(Incident::dead_letter_lost), 1u);
}

TEST_F(LeaderLedgers, OnlyTheCountsOfDeletedVhostsEnd) {
  raise_level();
  const auto snapshot = fixture.snapshot();
  const catalog::Snapshot& catalog = *snapshot;
  QueueTable queues;
  queues.count_ended(catalog::vhost_key(catalog, "/"), 5);
  queues.count_ended(VhostKey(catalog.index().value + 1), 5);  // newer than this catalog
  for (std::uint64_t deleted = 0; deleted < 20; ++deleted)
    queues.count_ended(VhostKey(catalog::hashed_vhost_bit + deleted), 1);
  LedgerFacts facts;
  LedgerWatch().look(queues, catalog, facts);
  queues.apply(facts);
  EXPECT_EQ(queues.ended_with_queues().size(), 2u);
}

}  // namespace
}  // namespace warren::queue_group
