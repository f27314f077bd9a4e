// What a machine enters in its queues' ledgers. The fixture checks the balance after every step.
#include "broker/queue/ledger/ledger.h"

#include <gtest/gtest.h>

#include <map>
#include <span>
#include <string>
#include <vector>

#include "broker/base/codec.h"
#include "broker/queue/ledger/ledger_facts.h"
#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

constexpr VhostKey shop{7};

class QueueLedger : public testing::Test, public World {
 protected:
  QueueLedger() { start(); }

  void create(const Settings& settings) {
    machine.create(bills, settings, effects);
    open(bills);
  }
  void open(QueueId queue) {
    machine.apply(LedgerFacts{{{queue, shop}}, {}});
    applied();
  }
  const Ledger& ledger(QueueId queue = bills) const { return machine.find(queue)->ledger; }
  static Settings with_dead_letters(bool retained = false) {
    return {.dead_letters = DeadLettering{"/", "bills", "dlx", std::nullopt, retained}};
  }
  std::map<VhostKey, std::uint64_t> ended() const { return machine.queues().ended_with_queues(); }
};

TEST_F(QueueLedger, OpensWithTheContentOfItsQueue) {
  const std::vector<MessageId> messages = publish_many(orders, 3);
  publish(orders, 10, {}, {}, 60'000);
  apply_settle(orders, messages[0]);
  apply_settle(orders, messages[1], SettleKind::reject);
  open(orders);
  publish(orders);
  open(orders);
  EXPECT_EQ(ledger(orders).opening(), 2u);
  EXPECT_EQ(ledger(orders).received(), 1u);
  EXPECT_EQ(ledger(orders).count(Removal::acknowledged), 0u);
  EXPECT_EQ(ledger(orders).count(Removal::rejected), 0u);
}

TEST_F(QueueLedger, AClosedOneChangesNoSnapshot) {
  const std::vector<MessageId> messages = publish_many(orders, 2);
  apply_settle(orders, messages[0], SettleKind::reject);
  EXPECT_EQ(machine.encoded_queue(orders)->front(), 3);  // the version of the first release
  machine.remove(orders, CatalogIndex(200), effects);
  EXPECT_TRUE(ended().empty());
}

TEST_F(QueueLedger, GivesEachRemovalItsReason) {
  create({.delivery_limit = 0});
  const std::vector<MessageId> messages = publish_many(bills, 10);
  const auto one = [&](std::size_t i) { return std::span(&messages[i], 1); };
  machine.settle(bills, SettleKind::ack, one(0), effects);
  machine.settle(bills, SettleKind::reject, one(1), effects);
  machine.settle(bills, SettleKind::requeue_reject, one(2), effects);
  machine.drop(bills, DeathReason::expired, one(3), effects);
  machine.drop(bills, DeathReason::maxlen, one(4), effects);
  machine.drop(bills, DeathReason::damaged, one(5), effects);
  machine.discard(bills, Removal::moved, one(6), effects);
  machine.change_message(bills, {MessageAction::remove, messages[7], {}}, false, effects);
  machine.settle(bills, SettleKind::ack, one(0), effects);  // it is gone already
  machine.purge(bills, one(8), effects);
  using enum Removal;
  for (const Removal reason : {acknowledged, rejected, delivery_limit, expired, max_length, damaged,
                               moved, deleted, purged})
    EXPECT_EQ(ledger().count(reason), 1u) << name_of(reason);
  EXPECT_EQ(ledger().balance(), 1u);
  EXPECT_EQ(broken_invariant(machine), "");
}

TEST_F(QueueLedger, CountsRefusalsAndDuplicatesOutsideTheBalance) {
  Settings settings{.overflow = Overflow::reject_publish, .max_length = 1};
  settings.duplicates.keys = 10;
  create(settings);
  const DuplicateKey key{1, 2};
  publish(bills, 10, {}, {}, 0, key);
  publish(bills, 10, {}, {}, 0, key);
  publish_many(bills, 2);
  EXPECT_EQ(ledger().received(), 1u);
  EXPECT_EQ(ledger().count(Incident::duplicate), 1u);
  EXPECT_EQ(ledger().count(Incident::refused), 2u);
}

TEST_F(QueueLedger, ADuplicateOrARefusalReachesTheNextSnapshot) {
  Settings settings{.overflow = Overflow::reject_publish, .max_length = 1};
  settings.duplicates.keys_end_with_messages = true;
  create(settings);
  publish(bills, 10, {}, {}, 0, {1, 2});
  for (const DuplicateKey key : {DuplicateKey{1, 2}, DuplicateKey{3, 4}}) {
    machine.clear_changed();
    publish(bills, 10, {}, {}, 0, key);
    EXPECT_TRUE(machine.queues().changed().contains(bills));
  }
}

TEST_F(QueueLedger, CountsALostDeadLetterOnce) {
  create(with_dead_letters());
  for (const MessageId message : publish_many(bills, 2))
    apply_settle(bills, message, SettleKind::reject);
  machine.finish_dead_letter(bills, DeadLetterNumber(1), effects, shop);
  machine.finish_dead_letter(bills, DeadLetterNumber(1), effects, shop);
  machine.finish_dead_letter(bills, DeadLetterNumber(2), effects);
  EXPECT_EQ(ledger().count(Removal::dead_lettered_rejected), 2u);
  EXPECT_EQ(ledger().count(Removal::rejected), 0u);
  EXPECT_EQ(ledger().count(Incident::dead_letter_lost), 1u);
}

TEST_F(QueueLedger, APurgeCountsWaitingDeadLettersApart) {
  create(with_dead_letters(true));
  apply_settle(bills, publish(bills), SettleKind::reject);
  machine.purge(bills, {}, effects);
  EXPECT_EQ(ledger().count(Incident::dead_letter_purged), 1u);
  EXPECT_EQ(ledger().count(Removal::purged), 0u);
}

TEST_F(QueueLedger, ADamagedMessageIsNotDeadLettered) {
  create(with_dead_letters());
  const MessageId message = publish(bills);
  machine.drop(bills, DeathReason::damaged, std::span(&message, 1), effects);
  EXPECT_TRUE(machine.dead_letters().empty());
  EXPECT_EQ(ledger().count(Removal::damaged), 1u);
}

TEST_F(QueueLedger, AStreamCountsRetention) {
  create({.stream = Retention{.max_octets = 250}});
  publish_many(bills, 5);
  EXPECT_EQ(ledger().received(), 5u);
  EXPECT_EQ(ledger().count(Removal::retention), 3u);
}

TEST_F(QueueLedger, AStreamCountsCompaction) {
  create({.stream = Retention{.compaction_key = "key"}});
  for (int i = 0; i < 3; ++i)
    publish(bills, 10, {}, {}, 0, {1, 2});
  EXPECT_EQ(ledger().count(Removal::compaction), 2u);
}

TEST_F(QueueLedger, WhatEndsWithAQueueIsCountedForItsVhost) {
  create(with_dead_letters());
  apply_settle(bills, publish_many(bills, 3).front(), SettleKind::reject);
  publish(bills, 10, {}, {}, 60'000);
  machine.remove(bills, CatalogIndex(200), effects);
  machine.finish_dead_letter(bills, DeadLetterNumber(1), effects, shop);
  EXPECT_EQ(ended(), (std::map<VhostKey, std::uint64_t>{{shop, 4}}));

  Machine restored;
  ASSERT_TRUE(restored.restore_group(machine.encoded_group()));
  EXPECT_EQ(restored.queues().ended_with_queues(), ended());
  machine.apply(LedgerFacts{{}, {shop}});
  EXPECT_TRUE(ended().empty());
}

TEST(LedgerEncoding, KeepsEveryCountAndRefusesATruncatedOne) {
  Ledger ledger;
  ledger.open(shop, 1000);
  ledger.receive(500);
  for (std::size_t i = 0; i < removal_count; ++i)
    ledger.remove(Removal(i), i + 1);
  for (std::size_t i = 0; i < incident_count; ++i)
    ledger.note(Incident(i), i + 100);
  ByteWriter out;
  ledger.encode(out);
  const std::string bytes = out.take();

  Ledger decoded;
  ByteReader in(bytes);
  ASSERT_TRUE(decoded.decode(in) && in.at_end());
  EXPECT_EQ(decoded.balance(), ledger.balance());
  for (std::size_t i = 0; i < removal_count; ++i)
    EXPECT_EQ(decoded.count(Removal(i)), i + 1);
  for (std::size_t i = 0; i < incident_count; ++i)
    EXPECT_EQ(decoded.count(Incident(i)), i + 100);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    ByteReader truncated(std::string_view(bytes).substr(0, size));
    EXPECT_FALSE(Ledger().decode(truncated)) << size;
  }
}

}  // namespace
}  // namespace warren::queue
