// A retained store as a replica sees it: through log entries and snapshots.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "broker/base/mqtt_slice.h"
#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/protocols/mqtt/state/mqtt_part.h"
#include "broker/protocols/mqtt/state/retained/retained_store.h"
#include "broker/queue/state/invariants.h"
#include "tests/unit/broker/queue_group/snapshotted_group.h"

namespace warren::mqtt {
namespace {

using namespace queue_group;

class RetainingGroup : public SnapshottedGroup {
 public:
  using Sizes = std::map<std::string, std::size_t>;  // of the body, by topic
  static constexpr QueueId store_id{1};

  explicit RetainingGroup(std::uint64_t limit = UINT64_MAX, std::uint64_t span = 4)
      : SnapshottedGroup(span, 1, {MqttPart::type()}) {
    reach_level_3();
    create(store_id, {.stream = queue::Retention{.max_keys = limit}});
  }

  static queue::ClientCommand retained(const std::string& topic, std::size_t size,
                                       std::optional<std::uint64_t> ttl_ms = {}) {
    const auto slice = std::make_shared<std::string>();
    append_mqtt_slice(*slice, {.retain = true, .topic = topic});
    queue::Publish command;
    command.content.owner = slice;
    command.content.native = *slice;
    command.content.body = std::string_view("12345678").substr(0, size);
    command.queues = {store_id};
    command.ttl_ms = ttl_ms;
    return command;
  }
  void retain(const std::string& topic, std::size_t size,
              std::optional<std::uint64_t> ttl_ms = {}) {
    send({retained(topic, size, ttl_ms)});
  }
  const queue::QueueRecord& store() const { return *state->machine().find(store_id); }
  Sizes sizes() const {
    EXPECT_EQ(queue::broken_invariant(state->machine()), "");
    Sizes all;
    static_cast<const RetainedStore&>(*store().index)
        .topics()
        .visit_by_name("", [&](const RetainedTopic& topic) {
          all.emplace(topic.name, store().messages.find(topic.ordinal).value().size);
          return true;
        });
    return all;
  }
};

TEST(RetainedStore, RefusesAFencedConnectionThroughRestartsUntilTheFenceIsLifted) {
  RetainingGroup group;
  const auto retain = [&](std::uint64_t token, const std::string& topic, std::size_t size) {
    queue::ClientCommand command = RetainingGroup::retained(topic, size);
    std::get<queue::Publish>(command).fencing_token = queue::FencingToken(token);
    group.send({command});
  };
  const auto send = [&](const std::string& payload) {
    group.send({queue::PartCommand{{}, mqtt_part_id, payload}});
  };
  // Token 2 is fenced only for another incarnation.
  const std::vector<queue::ConnectionId> fenced{
      {{NodeId(1), Incarnation(1)}, queue::FencingToken(1)},
      {{NodeId(1), Incarnation(7)}, queue::FencingToken(2)}};
  retain(1, "a", 1);
  retain(1, "b", 1);
  send(mqtt_fence_command(fenced, CatalogIndex(5)));
  for (const bool everything : {false, true}) {
    group.snapshot(everything);
    ASSERT_TRUE(group.restart());
    retain(1, "a", 0);
    retain(1, "b", 3);
    retain(1, "c", 3);
    retain(2, "d", 4);
    EXPECT_EQ(group.sizes(), (RetainingGroup::Sizes{{"a", 1}, {"b", 1}, {"d", 4}}));
  }
  send(mqtt_lift_command(fenced));
  group.snapshot();
  EXPECT_FALSE(group.disk.contains("s"));
  ASSERT_TRUE(group.restart());
  retain(1, "b", 3);
  EXPECT_EQ(group.sizes().at("b"), 3u);
}

TEST(RetainedStore, KeepsTheNewestMessageOfEachTopicThroughRestarts) {
  RetainingGroup group;
  RetainingGroup::Sizes model;
  for (int step = 0; step < 2000; ++step) {
    std::vector<queue::ClientCommand> commands;
    for (std::uint64_t left = 1 + group.draw(3); left > 0; --left) {
      const std::string topic = fmt::format("t/{}", group.draw(1 + group.draw(40)));
      commands.push_back(RetainingGroup::retained(topic, model[topic] = group.draw(8)));
      if (model[topic] == 0) model.erase(topic);
    }
    group.send(commands);
    if (group.draw(5) == 0) group.snapshot(group.draw(10) == 0);
    ASSERT_TRUE(group.draw(10) != 0 || group.restart());
    ASSERT_EQ(group.sizes(), model) << "step " << step;
  }
  group.snapshot(true);
  EXPECT_TRUE(group.disk == group.expected_parts());
  group.apply({.removed = {{RetainingGroup::store_id, CatalogIndex(9)}}});
  group.snapshot();
  EXPECT_EQ(group.disk.size(), 1u);
  EXPECT_EQ(group.state->machine().live_entries().size(), 0u);
}

TEST(RetainedStore, ExpiresMessagesWithoutFurtherPublishes) {
  RetainingGroup group;
  group.retain("late", 1, 60'000);
  group.retain("renewed", 1, 500);
  group.retain("early", 1, 500);
  group.retain("renewed", 2);
  group.snapshot();
  ASSERT_TRUE(group.restart());
  ASSERT_EQ(group.state->machine().next_due(), Stamp(1000));
  while (group.state->stamp() < Stamp(1000))
    group.apply({});
  EXPECT_EQ(group.sizes(), (RetainingGroup::Sizes{{"late", 1}, {"renewed", 2}}));
}

TEST(RetainedStore, RefusesOnlyNewTopicsAtItsLimit) {
  RetainingGroup group(2);
  for (const char* topic : {"a", "b", "refused"})
    group.retain(topic, 1);
  group.retain("a", 2);
  group.retain("b", 0);
  group.retain("c", 3);
  EXPECT_EQ(group.sizes(), (RetainingGroup::Sizes{{"a", 2}, {"c", 3}}));
  EXPECT_EQ(group.store().index->refusals(), 1u);
}

TEST(RetainedStore, LimitsTheTotalSizeOfNames) {
  RetainingGroup group(100);
  for (char letter = 'a'; letter <= 'z'; ++letter)
    group.retain(std::string(65535, letter), 1);
  EXPECT_EQ(group.sizes().size(), 16u);
}

TEST(RetainedStore, IgnoresMessagesOfOtherProtocols) {
  RetainingGroup group;
  group.publish(RetainingGroup::store_id, 3);
  EXPECT_TRUE(group.sizes().empty());
}

TEST(RetainedStore, APreparedTransactionKeepsItsTopicInASnapshot) {
  using Action = queue::TransactionAction;
  const auto step = [](Action action) -> queue::ClientCommand {
    return queue::TransactionStep{{}, action, {{NodeId(1), Incarnation(1)}, 1, 1}, GroupId(2), 1};
  };
  RetainingGroup group;
  group.send({step(Action::begin), RetainingGroup::retained("a", 2), step(Action::prepare)});
  group.retain("a", 1);
  group.snapshot();
  ASSERT_TRUE(group.restart());
  EXPECT_EQ(group.sizes().at("a"), 1u);
  group.send({step(Action::commit)});
  EXPECT_EQ(group.sizes().at("a"), 2u);
}

TEST(RetainedStore, FromLevel6APreparedTopicIsStoredAlthoughAnotherHasTakenItsRoom) {
  using Action = queue::TransactionAction;
  const auto step = [](Action action) -> queue::ClientCommand {
    return queue::TransactionStep{{}, action, {{NodeId(1), Incarnation(1)}, 1, 1}, GroupId(2), 1};
  };
  for (const bool has_level_6 : {false, true}) {
    RetainingGroup group(1);
    if (has_level_6)
      group.apply({.ledgers = {.openings = {{RetainingGroup::store_id, queue::VhostKey(1)}}}});
    group.send({step(Action::begin), RetainingGroup::retained("a", 2), step(Action::prepare)});
    group.retain("b", 1);
    group.send({step(Action::commit)});
    group.retain("c", 1);
    group.snapshot();
    ASSERT_TRUE(group.restart());
    EXPECT_EQ(group.sizes().contains("a"), has_level_6);
    EXPECT_FALSE(group.sizes().contains("c"));
  }
}

TEST(RetainedStore, ScatteredUpdatesDoNotRewriteOtherTopics) {
  RetainingGroup group(UINT64_MAX, QueueParts::default_span);
  const auto publish_every = [&](int stride) {
    std::vector<queue::ClientCommand> commands;
    for (int n = 0; n < 16384; n += stride)
      commands.push_back(RetainingGroup::retained(fmt::format("devices/{}/state", n), 1));
    group.send(commands);
    return group.snapshot();
  };
  const std::size_t all_bytes = publish_every(1);
  EXPECT_LT(publish_every(100), all_bytes / 50);
}

// Replicas of different versions compare a checksum of the parts in this order.
TEST(RetainedStore, ItsTopicsFollowItsRecordInTheListOfAllParts) {
  RetainingGroup group;
  group.create(QueueId(2));
  group.retain("a", 1);
  group.send({command_of({MqttAction::connect, {"v", {}, "c"}})});
  std::string prefixes;
  for (const StatePart& part : group.state->parts())
    prefixes += part.key.front();
  EXPECT_EQ(prefixes, "gqtqs");
}

TEST(RetainedStore, ANodeWithoutThePartRefusesItsEntryAndItsSnapshot) {
  RetainingGroup group;
  group.snapshot();
  QueueState restored(4);
  for (const auto& [key, bytes] : group.disk)
    ASSERT_TRUE(restored.restore(key, bytes));
  EXPECT_FALSE(restored.on_restored());

  ByteWriter settings;
  group.store().settings->encode(settings);
  const auto entry = encode_entry({.creates = {{QueueId(1), settings.take()}}});
  QueueApplied applied;
  EXPECT_FALSE(QueueState().apply(EntryIndex(1), Term(1), entry, applied));
}

TEST(RetainedStore, ASnapshotWithDamagedOrMissingTopicsIsRefused) {
  RetainingGroup group;
  group.retain("a", 1);
  group.retain("b", 1);
  group.snapshot();
  const auto part = group.disk.lower_bound("t");
  part->second.back() = 'a';
  EXPECT_FALSE(group.restart());
  while (!part->second.empty()) {
    part->second.pop_back();
    EXPECT_FALSE(group.restart());
  }
  group.disk.erase(part);
  EXPECT_FALSE(group.restart());
}

}  // namespace
}  // namespace warren::mqtt
