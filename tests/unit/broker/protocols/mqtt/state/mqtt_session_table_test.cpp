#include "broker/protocols/mqtt/state/mqtt_session_table.h"

#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/session_queries.h"
#include "tests/unit/broker/queue/fixture.h"

namespace warren::mqtt {
namespace {

using namespace queue;

class MqttSessions : public testing::Test {
 protected:
  using Ids = std::vector<std::uint16_t>;

  MqttSessions() { machine.create(orders, queue::Settings{}, effects); }

  static Outcome rejected(auto reason) {
    return {OutcomeCode::rejected, std::to_underlying(reason)};
  }
  Outcome apply(MqttOperation operation, SessionId sender = session_a) {
    operation.key = key;
    return table.apply(sender, operation, now, changes);
  }
  MqttStatus connect(MqttOperation operation = {.expiry_s = 60}, SessionId sender = session_a) {
    operation.action = MqttAction::connect;
    const Outcome outcome = apply(std::move(operation), sender);
    EXPECT_EQ(outcome.code, OutcomeCode::ok);
    return MqttStatus::from_value(outcome.value);
  }
  Outcome run(MqttAction action, MqttEpoch epoch = {}, Ids ids = {}) {
    return apply({.action = action, .epoch = epoch, .packet_ids = std::move(ids)});
  }
  MqttStatus status() {
    return MqttStatus::from_value(run(MqttAction::check, record().epoch).value);
  }
  // A transaction that publishes one message together with the operation.
  Outcome publish_with(MqttOperation operation, std::span<const QueueId> full = {}) {
    operation.key = key;
    const std::vector targets{orders, bills};
    Enqueue message{{++entry, Slot(0)}, 10, {}, now, targets};
    message.full = full;
    TransactionWork work;
    work.add(message, machine);
    const bool is_accepted = table.check_staged(operation, now) == MqttRefusal::none;
    work.add_part_command({is_accepted ? OutcomeCode::ok : OutcomeCode::rejected});
    machine.set_time(now);
    const Outcome outcome = machine.transact(step, std::move(work), effects);
    if (outcome.code == OutcomeCode::ok) table.commit(step.id, operation, now, changes);
    return outcome;
  }
  const MqttSessionRecord& record() const { return *table.find(key); }
  std::uint64_t published(QueueId id = orders) const { return machine.find(id)->messages.size(); }

  Machine machine;
  MqttSessionTable table{machine};
  MqttSessionKey key{"/", CatalogIndex(1), "sensor"};
  TransactionStep step{{}, TransactionAction::decide, {session_a, 1, 1}, GroupId(1), 2};
  Stamp now{1'000};
  EntryIndex entry;
  Effects effects;
  queue_group::PartChanges changes;
};

TEST_F(MqttSessions, AGuardedConnectEndsOnlyThePersistentSessionThatItNames) {
  const auto clean_start = [this](MqttEpoch named = {}) {
    const MqttOperation operation{
        .action = MqttAction::connect, .key = key, .epoch = named, .clean_start = true};
    return apply_mqtt_command(table, session_a, mqtt_guarded_connect_command(operation), now,
                              changes);
  };
  EXPECT_EQ(clean_start().code, OutcomeCode::ok);  // without a record
  EXPECT_EQ(clean_start().code, OutcomeCode::ok);  // without an expiry
  const MqttEpoch first = connect().epoch;
  run(MqttAction::cleaned, first);
  EXPECT_EQ(clean_start(), (Outcome{OutcomeCode::in_use, first.value}));
  const MqttEpoch second = connect().epoch;
  EXPECT_EQ(clean_start(first), (Outcome{OutcomeCode::in_use, second.value}));
  EXPECT_EQ(status().epoch, second);
  EXPECT_FALSE(status().must_discard);
  EXPECT_EQ(clean_start(second).code, OutcomeCode::ok);
  EXPECT_TRUE(status().must_discard);

  connect();
  run(MqttAction::disconnect);
  EXPECT_EQ(clean_start().code, OutcomeCode::in_use);
  now = now.next(60'000);
  EXPECT_EQ(clean_start().code, OutcomeCode::ok);
}

TEST_F(MqttSessions, ARecentUseNeedsARecentConnectAndSomethingToLose) {
  const MqttEpoch first = connect().epoch;
  const auto was_used = [this](MqttEpoch epoch, int period_ms) {
    const Bytes query = mqtt_recent_use_query(key, epoch, Milliseconds(period_ms));
    return decode_mqtt_recent_use(answer_session_query(table, query.view(), now, 0)->view());
  };
  now = now.next(500);
  EXPECT_EQ(was_used(first, 501), false);
  table.edit_connected(key, first)->inventory.edit().add("queue", "key");
  EXPECT_EQ(was_used(first, 501), true);
  EXPECT_EQ(was_used(first, 500), false);

  const MqttEpoch clean = connect({.expiry_s = 60, .clean_start = true}).epoch;
  EXPECT_EQ(was_used(first, 1), std::nullopt);
  EXPECT_EQ(was_used(clean, 1), false);
  run(MqttAction::receive, clean, {7});
  EXPECT_EQ(was_used(clean, 1), true);
}

TEST_F(MqttSessions, ATakeoverKeepsThePacketIdsAndFencesTheOldEpoch) {
  const MqttStatus old = connect();
  EXPECT_FALSE(old.had_record || old.must_discard || old.is_busy || old.has_packet_ids);
  run(MqttAction::receive, old.epoch, {9, 3, 5});
  run(MqttAction::release, old.epoch, {5, 77});
  run(MqttAction::deliver, old.epoch, {8, 2, 4, 8});
  run(MqttAction::complete, old.epoch, {2});
  const MqttStatus next = connect({}, session_b);
  EXPECT_TRUE(next.had_record && next.has_packet_ids && !next.must_discard);
  for (const MqttAction action : {MqttAction::check, MqttAction::cleaned, MqttAction::receive,
                                  MqttAction::release, MqttAction::deliver, MqttAction::complete})
    EXPECT_EQ(run(action, old.epoch, {3, 4}), rejected(MqttRefusal::stale));
  EXPECT_EQ(run(MqttAction::receive, next.epoch, {1, 9}), rejected(MqttRefusal::duplicate));
  EXPECT_EQ(*record().packet_ids, (MqttPacketIds{{3, 9}, {8, 4}}));
}

TEST_F(MqttSessions, ALateDisconnectCancelsOnlyItsOwnWill) {
  connect({.will = "old"});
  EXPECT_TRUE(connect({.will = "new"}, session_b).is_busy);
  apply({.action = MqttAction::disconnect, .drops_will = true});
  EXPECT_TRUE(record().owner && record().replaced->empty() && !status().is_busy);
  EXPECT_EQ(record().wills->at(0).bytes, "new");
}

TEST_F(MqttSessions, ADisconnectedSessionReleasesItsEmptyLists) {
  const MqttEpoch epoch = connect({.expiry_s = 60, .will = "w"}).epoch;
  run(MqttAction::receive, epoch, {1});
  run(MqttAction::release, epoch, {1});
  apply({.action = MqttAction::disconnect, .drops_will = true});
  MqttSessionRecord unused;  // refers to the shared default values
  EXPECT_TRUE(&*record().wills == &*unused.wills);
  EXPECT_TRUE(&*record().packet_ids == &*unused.packet_ids);
}

TEST_F(MqttSessions, AnInterruptedCleanStartIsFinishedByTheNextConnect) {
  run(MqttAction::receive, connect().epoch, {1});
  EXPECT_FALSE(connect({.expiry_s = 60, .clean_start = true}).has_packet_ids);
  EXPECT_TRUE(connect().must_discard);
  run(MqttAction::cleaned, record().epoch);
  EXPECT_FALSE(connect().must_discard);
}

TEST_F(MqttSessions, ExpiryCountsFromTheDisconnectAndEpochsAreNotReused) {
  const MqttEpoch epoch = connect().epoch;
  now = now.next(100'000);
  apply({.action = MqttAction::disconnect, .expiry_s = 2});
  now = now.next(1'999);
  run(MqttAction::cleaned, epoch);
  EXPECT_FALSE(status().must_discard);
  ++now;
  EXPECT_TRUE(status().must_discard);
  run(MqttAction::cleaned, epoch);
  EXPECT_EQ(table.memory_bytes(), 0u);
  EXPECT_GT(connect({.expiry_s = mqtt_never_expires}).epoch, epoch);
  run(MqttAction::disconnect);
  EXPECT_EQ(record().next_due(), MqttSessionRecord::not_due);
}

TEST_F(MqttSessions, ADelayedWillIsCancelledOnlyIfItsSessionResumesInTime) {
  const auto is_sent = [this](std::uint32_t expiry_s, std::uint64_t away_ms, bool clean_start) {
    key.client_id += "+";
    const MqttEpoch epoch = connect({.expiry_s = expiry_s, .will = "w", .will_delay_s = 5}).epoch;
    EXPECT_EQ(run(MqttAction::clear_will, epoch), rejected(MqttRefusal::stale));
    run(MqttAction::disconnect);
    now = now.next(away_ms);
    connect({.clean_start = clean_start});
    now = now.next(10'000);
    return run(MqttAction::clear_will, epoch) == Outcome();
  };
  EXPECT_FALSE(is_sent(60, 4'999, false));
  EXPECT_TRUE(is_sent(60, 5'000, false));
  EXPECT_TRUE(is_sent(60, 0, true));
  EXPECT_TRUE(is_sent(1, 1'000, false));
}

TEST_F(MqttSessions, TheEndOfAnIncarnationEndsOnlyItsConnections) {
  connect();
  connect({.will = "w"}, session_b);
  for (const SessionId other : {session_a, session_c, SessionId{session_b.node, Incarnation(19)}})
    table.end_connections(other, now, changes);
  EXPECT_EQ(record().next_due(), MqttSessionRecord::not_due);
  table.end_connections(session_b, now, changes);
  EXPECT_TRUE(record().has_due_will(now));
}

TEST_F(MqttSessions, APacketIdIsPublishedOnceUntilItIsReleased) {
  const MqttOperation receive{
      .action = MqttAction::receive, .epoch = connect().epoch, .packet_ids = {7}};
  EXPECT_EQ(publish_with(receive, {&orders, 1}), rejected(TransactionRefusal::full));
  EXPECT_EQ(publish_with(receive), Outcome());
  EXPECT_EQ(publish_with(receive), rejected(TransactionRefusal::stale));
  EXPECT_EQ(published(), 1u);
  run(MqttAction::release, receive.epoch, {7});
  EXPECT_EQ(publish_with(receive), Outcome());
  EXPECT_EQ(broken_invariant(machine), "");
}

TEST_F(MqttSessions, AWillSkipsAFullQueueAndIsBusyUntilAllGroupsHaveIt) {
  machine.create(bills, queue::Settings{}, effects);
  const MqttOperation clear{.action = MqttAction::clear_will,
                            .epoch = connect({.will = "w"}).epoch};
  run(MqttAction::disconnect);
  step.secondaries = {GroupId(2)};
  step.skips_full = true;
  EXPECT_EQ(publish_with(clear, {&bills, 1}), Outcome());
  EXPECT_EQ(publish_with(clear), rejected(TransactionRefusal::stale));
  EXPECT_EQ(published(), 1u);
  EXPECT_EQ(published(bills), 0u);
  run(MqttAction::cleaned, clear.epoch);
  EXPECT_TRUE(connect().is_busy);
  step.action = TransactionAction::forget;
  machine.transact(step, {}, effects);
  EXPECT_FALSE(status().is_busy);
}

TEST_F(MqttSessions, ATransactionCannotConnectOrPrepareAnOperation) {
  const MqttEpoch epoch = connect().epoch;
  EXPECT_EQ(publish_with({.action = MqttAction::connect}), rejected(TransactionRefusal::stale));
  step.action = TransactionAction::prepare;
  EXPECT_EQ(publish_with({.action = MqttAction::receive, .epoch = epoch}),
            rejected(TransactionRefusal::stale));
}

TEST_F(MqttSessions, DroppingAVhostKeepsANewOneOfTheSameName) {
  for (const std::uint64_t id : {1, 3, 2})
    for (const char* client : {"a", "b"}) {
      key = {"v", CatalogIndex(id), client};
      connect();
    }
  run(MqttAction::drop_vhost);
  EXPECT_EQ(table.records().size(), 4u);
  EXPECT_EQ(table.vhosts(),
            (std::vector<MqttSessionKey>{{"v", CatalogIndex(1), ""}, {"v", CatalogIndex(3), ""}}));
}

TEST_F(MqttSessions, AConnectOverALimitDoesNotReplaceTheOwner) {
  const MqttEpoch first = connect().epoch;
  EXPECT_EQ(
      apply({.action = MqttAction::connect, .will = std::string(MqttSessionTable::max_bytes, 'w')}),
      rejected(MqttRefusal::quota));
  EXPECT_EQ(record().epoch, first);
  for (std::size_t i = 0; i < MqttSessionTable::max_backlog; ++i)
    connect();
  EXPECT_EQ(run(MqttAction::connect), rejected(MqttRefusal::quota));
  table.end_connections(session_a, now, changes);
  connect();
}

}  // namespace
}  // namespace warren::mqtt
