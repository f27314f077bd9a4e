#include "broker/queue_group/queue_parts.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "broker/queue/state/invariants.h"
#include "broker/queue_group/queue_state.h"
#include "tests/unit/broker/queue/snapshots.h"

namespace warren::queue_group {
namespace {

// A replica that takes snapshots and restarts, and a reference replica that does neither.
class SnapshottedGroup {
 public:
  using PartMap = std::map<std::string, std::string>;

  explicit SnapshottedGroup(std::uint64_t span, std::uint64_t seed = 1)
      : state(std::make_unique<QueueState>(span)), reference(span), span_(span), random_(seed) {}

  std::uint64_t draw(std::uint64_t below) { return random_() % below; }

  void apply(QueueEntry entry) {
    entry.stamp = reference.stamp().next(10);
    log_.push_back(encode_entry(entry));
    apply_to(reference, log_.back());
    apply_to(*state, log_.back());
  }
  void reach_level_3() { apply({.enables_stream_timers = true}); }
  void create(QueueId id, const queue::Settings& settings = {}) {
    ByteWriter out;
    settings.encode(out);
    apply({.creates = {{id, out.take()}}});
  }
  void send(const std::vector<queue::ClientCommand>& commands, const Verdicts& verdicts = {}) {
    ++batch_;
    const SessionId session{NodeId(1), Incarnation(1)};
    const Bytes blob = encode_batch(CatalogIndex(1), commands);
    apply({.batches = {{session, batch_, batch_.previous(), verdicts, blob}}});
  }
  // Sizes vary, so the bytes of a snapshot are proportional to the messages that it packs.
  void publish(QueueId id, std::uint64_t count, std::uint64_t delay_ms = 0) {
    std::vector<queue::ClientCommand> commands;
    for (std::uint64_t i = 0; i < count; ++i) {
      queue::Publish message;
      message.content.body = std::string_view("0123456789abcdef").substr(draw(16));
      message.queues.push_back(id);
      message.priority = static_cast<std::uint8_t>(draw(3));
      message.delay_ms = delay_ms;
      commands.emplace_back(std::move(message));
    }
    send(commands);
  }
  std::vector<MessageId> messages(QueueId id, std::uint64_t skip, std::uint64_t count) const {
    std::vector<MessageId> ids;
    std::uint64_t seen = 0;
    reference.machine().find(id)->messages.for_each([&](const queue::Message& message) {
      if (seen++ >= skip) ids.push_back(message.id);
      return ids.size() < count;
    });
    return ids;
  }
  void drop(QueueId id, std::uint64_t skip, std::uint64_t count) {
    const std::vector<MessageId> ids = messages(id, skip, count);
    if (!ids.empty()) apply({.drops = {{id, queue::DeathReason::expired, ids}}});
  }

  // Returns the bytes written.
  std::size_t snapshot(bool everything = false) {
    std::size_t bytes = 0;
    for (const raft_group::StatePart& part : state->take_parts(everything)) {
      bytes += part.key.size() + part.octets.value_or("").size();
      if (part.octets)
        disk[part.key] = *part.octets;
      else
        disk.erase(part.key);
    }
    log_.clear();
    return bytes;
  }
  bool restart() {
    state = std::make_unique<QueueState>(span_);
    for (const auto& [key, bytes] : disk)
      if (!state->restore(key, bytes)) return false;
    if (!state->on_restored()) return false;
    for (const auto& entry : log_)
      apply_to(*state, entry);
    return true;
  }
  PartMap expected_parts() const {
    PartMap parts;
    for (const raft_group::StatePart& part : reference.parts())
      parts[part.key] = part.octets.value();
    return parts;
  }

  std::unique_ptr<QueueState> state;
  QueueState reference;
  PartMap disk;

 private:
  static void apply_to(QueueState& target, const std::shared_ptr<const std::string>& entry) {
    QueueApplied applied;
    ASSERT_TRUE(target.apply(target.applied().next(), Term(1), entry, applied));
  }

  const std::uint64_t span_;
  std::mt19937_64 random_;
  BatchNumber batch_;
  std::vector<std::shared_ptr<const std::string>> log_;  // the entries after the snapshot
};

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
  EXPECT_EQ(group.disk.rbegin()->second, group.reference.machine().queue_octets(long_queue));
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
