// A lane whose only queue group is started again days later, with and without a restore.
#include <gmock/gmock.h>

#include <chrono>
#include <optional>
#include <vector>

#include "broker/catalog/level_6.h"
#include "broker/catalog/restored_cluster.h"
#include "broker/queue/backup/index_listing.h"
#include "tests/unit/broker/cluster/lane/lane_fixture.h"

namespace warren::cluster {
namespace {

using queue_group::LogQuestion;

class LaneDaysLater : public LaneTest {
 protected:
  static constexpr GroupId queues{1};
  static constexpr std::chrono::days away{3};
  static constexpr std::uint64_t minute_ms = 60'000;

  LaneDaysLater() : LaneTest(1) {
    world.up = {NodeId(1)};
    for (std::uint32_t level = 2; level <= catalog::level_6.value; ++level)
      fixture.run(catalog::RaiseLevel{catalog::Level(level)});
  }

  void turn() {
    with_lane([&](Lane& l) {
      store.memory().sync();
      for (const std::uint64_t number : store.memory().take_completed())
        l.groups().driver().on_written(number);
      for (auto& read : std::exchange(store.reads, {}))
        read();
    });
    reactor.hang(Milliseconds(10));
  }
  void pass(Milliseconds time) {
    for (const BootTime end = reactor.now() + time; reactor.now() < end;)
      turn();
  }

  // Returns the time of the wall clock at which it was sent.
  std::uint64_t send(QueueId queue, std::optional<std::uint64_t> ttl_ms = std::nullopt) {
    pass(Milliseconds(3000));
    const std::uint64_t sent = reactor.wall_ms();
    const std::size_t before = world.outcomes.size();
    with_lane([&](Lane& l) {
      queue::Publish message{.origin = {1, before + 1}, .queues = {queue}, .ttl_ms = ttl_ms};
      message.content.body = "text";
      l.sessions().take({queues, {message}});
    });
    pass(Milliseconds(2000));
    EXPECT_EQ(world.outcomes.size(), before + 1);
    return sent;
  }

  // No record of the group's time applies, as after a reboot.
  void start_again(bool is_restored, Milliseconds down = away) {
    with_lane([](Lane& l) { l.stop(); });
    lanes.reset();
    const std::uint64_t moment = reactor.wall_ms();
    reactor.hang(down);
    if (is_restored)
      fixture.run(catalog::add_standstill(*fixture.snapshot(), moment, reactor.wall_ms()));
    const Incarnation incarnation = join(1);
    with_lane([&](Lane& l) {
      const auto stored = store.memory().stored(raft::GroupId(1), store.created.front().self);
      ASSERT_TRUE(l.groups().add(stored.value(), reactor.now()));
      l.set_catalog(fixture.snapshot(), {.unknown = true});
      l.begin_incarnation({NodeId(1), incarnation});
    });
    pass(Milliseconds(2000));
  }

  const queue::Machine& machine() { return lanes->at(0).queues().find(queues)->state().machine(); }

  QueueId declare_queue() {
    const QueueId queue = fixture.declare("q");
    begin();
    return queue;
  }
};

TEST_F(LaneDaysLater, WithoutARestoreTheDaysCount) {
  const QueueId queue = declare_queue();
  send(queue, minute_ms);
  start_again(false);
  EXPECT_EQ(machine().find(queue)->messages.size(), 0u);
}

TEST_F(LaneDaysLater, AfterARestoreAMessageHasTheRestOfItsTtl) {
  const QueueId queue = declare_queue();
  send(queue, minute_ms);
  start_again(true);
  pass(std::chrono::seconds(50));
  EXPECT_EQ(machine().find(queue)->messages.size(), 1u);
  pass(std::chrono::seconds(10));
  EXPECT_EQ(machine().find(queue)->messages.size(), 0u);
}

TEST_F(LaneDaysLater, NeitherARebootNorASecondRestoreMakesUpForTheStandstill) {
  const QueueId queue = declare_queue();
  send(queue, minute_ms);
  for (const bool is_restored : {true, false, true, false}) {
    start_again(is_restored, is_restored ? away : Milliseconds(0));
    ASSERT_TRUE(lanes->at(0).groups().leads(queues));
    EXPECT_EQ(machine().find(queue)->messages.size(), 1u);
  }
}

TEST_F(LaneDaysLater, AnEmptyCatalogDoesNotEndTheStandstills) {
  declare_queue();
  pass(Milliseconds(1000));
  start_again(true);
  raft_group::GroupSet& groups = lanes->at(0).groups();
  groups.set_standstills(catalog::standstills(catalog::Snapshot()));
  EXPECT_EQ(Milliseconds(groups.standstills().total_ms()), away - std::chrono::seconds(1));
}

// With a compaction key, a stream has no log, and keeps its times in another way.
class StreamDaysLater : public LaneDaysLater, public testing::WithParamInterface<bool> {
 protected:
  StreamDaysLater() {
    catalog::Arguments arguments{{"x-max-age", "longstr", "1h"},
                                 {"x-queue-type", "longstr", "stream"}};
    if (GetParam()) arguments.insert(arguments.begin(), {"x-compaction-key", "longstr", "sku"});
    stream = fixture.declare("s", false, arguments);
    begin();
    times.push_back(send(stream));
    for (int restore = 0; restore < 2; ++restore) {
      start_again(true);
      times.push_back(send(stream));
    }
  }

  queue_group::ReplicaAnswer ask(queue_group::ReplicaQuery query) {
    queue_group::ReplicaAnswer answer;
    query.group = queues;
    query.read.stream = stream;
    query.read.waits = false;
    with_lane(
        [&](Lane& l) { l.reads().ask(query, {[&](auto told) { answer = std::move(told); }}); });
    pass(Milliseconds(200));
    EXPECT_EQ(answer.verdict, queue_group::ReplicaVerdict::answered);
    return answer;
  }
  static auto is_about(std::uint64_t ms) {
    return testing::AllOf(testing::Ge(ms - 50), testing::Le(ms + 50));
  }

  QueueId stream;
  std::vector<std::uint64_t> times;  // by offset
};

INSTANTIATE_TEST_SUITE_P(HasCompactionKey, StreamDaysLater, testing::Bool());

TEST_P(StreamDaysLater, OldAndNewMessagesHaveTheirWallTimes) {
  ASSERT_EQ(machine().find(stream)->uses_log(), !GetParam());
  for (Ordinal offset; offset.value < times.size(); ++offset) {
    const auto answer = ask({.question = LogQuestion::read, .read = {.from = offset}});
    ASSERT_FALSE(answer.page.items.empty());
    EXPECT_THAT(answer.page.items.front().row.timestamp_ms, is_about(times[offset.value]));
  }
  const auto survey = std::make_shared<const queue_group::LogSurvey>(
      queue_group::LogSurvey{.group = queues, .streams = {{stream}}, .finds_times = true});
  EXPECT_THAT(
      ask({.question = LogQuestion::survey, .survey = survey}).extents.at(0).highest_timestamp_ms,
      testing::Optional(is_about(times.back())));
}

TEST_P(StreamDaysLater, EverySearchByTimeFindsTheNextMessage) {
  for (Ordinal offset; offset.value < times.size(); ++offset)
    for (const std::uint64_t earlier_ms : {std::uint64_t{100}, minute_ms}) {
      const std::uint64_t time = times[offset.value] - earlier_ms;
      EXPECT_EQ(ask({.question = LogQuestion::time, .timestamp_ms = time}).offset, offset);
      const auto read = ask({.question = LogQuestion::read, .read = {.from_time_ms = time}});
      EXPECT_EQ(read.page.items.at(0).row.offset, offset);
      const queue::OffsetReset reset{"reader", {.from = queue::StreamPoint::time, .at = time}};
      with_lane(
          [&](Lane& l) { l.sessions().ask(queues, queue_group::Offsets{stream, reset}, {}); });
      pass(Milliseconds(1000));
      EXPECT_EQ(machine().find(stream)->stream->read_through("reader"), offset);
    }
}

TEST_P(StreamDaysLater, ABackupHasTheWallTimes) {
  const queue::IndexPage page = queue::list_index(machine(), {queue::BackupRead::What::all}, 0, 100,
                                                  lanes->at(0).groups().standstills());
  std::vector<std::uint64_t> saved;
  ByteReader in(page.records);
  while (const auto record = queue::IndexRecord::decode(in))
    saved.push_back(record->time);
  EXPECT_THAT(saved,
              testing::ElementsAre(is_about(times[0]), is_about(times[1]), is_about(times[2])));
}

}  // namespace
}  // namespace warren::cluster
