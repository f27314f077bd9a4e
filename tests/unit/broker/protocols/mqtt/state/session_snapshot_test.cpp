#include "broker/protocols/mqtt/state/session_snapshot.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "tests/support/mqtt_state.h"

namespace warren::mqtt {
namespace {

using namespace queue_group;

// Two replicas apply the same entries, and one of them restarts from its snapshots.
class MqttParts : public testing::Test {
 protected:
  void apply(const std::vector<queue::ClientCommand>& commands, bool ends_session = false) {
    QueueEntry entry{.stamp = Stamp((++index).value * 100)};
    ++batch;
    entry.batches.push_back({sender, batch, batch.previous(), {}, encode_batch({}, commands)});
    if (ends_session) {
      entry.ended.push_back(sender);
      ++sender.incarnation;
      batch = {};
    }
    QueueApplied applied;
    for (QueueState* state : {&steady, restarted.get()})
      ASSERT_TRUE(state->apply(index, Term(1), encode_entry(entry), applied));
  }
  // Returns the number of parts written or deleted.
  std::size_t snapshot(bool everything = false) {
    const auto parts = restarted->take_parts(everything);
    for (const auto& [key, bytes] : parts)
      if (bytes)
        store[key] = *bytes;
      else
        EXPECT_EQ(store.erase(key), 1u);
    return parts.size();
  }
  void restart() {
    restarted = std::make_unique<QueueState>(QueueParts::default_span, types);
    for (const auto& [key, bytes] : store)
      ASSERT_TRUE(restarted->restore(key, bytes));
    ASSERT_TRUE(restarted->on_restored());
  }
  static MqttOperation operation_of(MqttAction action, std::uint32_t client) {
    return {.action = action, .key = {"v", CatalogIndex(client % 2), std::to_string(client)}};
  }
  static queue::PartCommand command(MqttAction action, std::uint32_t client) {
    return command_of(operation_of(action, client));
  }
  std::uint32_t below(std::uint32_t bound) { return static_cast<std::uint32_t>(random() % bound); }
  queue::PartCommand random_command() {
    MqttOperation operation =
        operation_of(static_cast<MqttAction>(below(below(8) == 0 ? 10 : 9)), below(4));
    if (const auto* record = sessions_of(steady).find(operation.key))
      operation.epoch =
          record->wills->empty() || below(2) == 0 ? record->epoch : record->wills->front().epoch;
    operation.owner_key = below(2);
    operation.expiry_s = below(5);
    operation.clean_start = below(4) == 0;
    operation.drops_will = below(2) == 0;
    operation.will.assign(below(3), 'w');
    operation.will_delay_s = below(3);
    operation.packet_ids = {static_cast<std::uint16_t>(below(4))};
    return command_of(operation);
  }

  const PartTypes types{MqttPart::type()};
  QueueState steady{QueueParts::default_span, types};
  std::unique_ptr<QueueState> restarted =
      std::make_unique<QueueState>(QueueParts::default_span, types);
  std::map<std::string, std::string> store;
  SessionId sender{NodeId(1), Incarnation(1)};
  EntryIndex index;
  BatchNumber batch;
  std::mt19937 random{1};
};

TEST_F(MqttParts, ASnapshotWritesOnlyTheRecordsThatChanged) {
  for (std::uint32_t client = 0; client < 100; ++client)
    apply({command(MqttAction::connect, client)});
  EXPECT_EQ(snapshot(), 101u);
  restart();
  apply({command(MqttAction::disconnect, 7)});
  EXPECT_EQ(snapshot(), 2u);
  EXPECT_EQ(snapshot(true), 101u);
  EXPECT_FALSE(restarted->restore(store.rbegin()->first, store.rbegin()->second));
}

// The digest covers the last batch's outcomes too.
TEST_F(MqttParts, ARestartAtAnyPointChangesNothing) {
  for (int round = 0; round < 5'000; ++round) {
    queue::TransactionStep step{
        {}, queue::TransactionAction::decide, {sender, below(3)}, GroupId(1), 1, {GroupId(2)}};
    if (below(2) == 0) step.action = queue::TransactionAction::forget;
    if (below(3) == 0)
      apply({queue::TransactionStep(), random_command(), step});
    else
      apply({random_command()}, below(50) == 0);
    if (below(5) == 0) {
      snapshot(below(4) == 0);
      if (below(2) == 0) restart();
    }
    ASSERT_EQ(restarted->digest(), steady.digest()) << round;
    ASSERT_EQ(sessions_of(*restarted).memory_bytes(), sessions_of(steady).memory_bytes());
  }
  EXPECT_GT(sessions_of(steady).last_epoch().value, 200u);
}

}  // namespace
}  // namespace warren::mqtt
