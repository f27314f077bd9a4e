// The whole read path, from service::Log to the replicas and their disks.
#include <gmock/gmock.h>

#include <numeric>

#include "tests/unit/broker/service/log/log_cluster.h"

namespace warren::service::log_cluster {
namespace {

using Offsets = std::vector<std::uint64_t>;
using Part = std::optional<queue::Content>;
using ::testing::HasSubstr;

Offsets range(std::uint64_t first, std::uint64_t end) {
  Offsets offsets(end - first);
  std::iota(offsets.begin(), offsets.end(), first);
  return offsets;
}

Offsets offsets_of(const Result<LogPage>& page) {
  Offsets offsets;
  EXPECT_TRUE(page) << page.error().text;
  if (page)
    for (const LogItem& item : page->items)
      offsets.push_back(item.row.offset.value);
  return offsets;
}

template <typename Value>
Error error_of(const Result<Value>& result) {
  return result ? Error{ReplyCode::success, ""} : result.error();
}

class LogReads : public LogCluster {
 protected:
  void SetUp() override { start(); }
};

// Nothing stays in a cache.
class OldLogReads : public LogCluster {
 protected:
  OldLogReads() { config.budget.entry_cache_bytes = 1; }
  EntryIndex entry_of(std::uint64_t offset) {
    return read(leader, {.from = Ordinal(offset), .max_bytes = 0})->items.at(0).row.id.entry;
  }
};

TEST_F(LogReads, EveryNodeGetsTheSameRowsAndContents) {
  publish_batch(10, "ten records", 5000);
  queue::Publish single = message("alone");
  single.content.routing_key = "key";
  publish(single);
  wait(Milliseconds(200));
  const LogPage expected = read(leader, {.from = Ordinal(3)}).value();
  for (const NodeId on : {leader, follower, outsider}) {
    const LogPage page = read(on, {.from = Ordinal(3)}).value();
    ASSERT_EQ(offsets_of(page), (Offsets{0, 10}));
    EXPECT_EQ(page.items[0].row, expected.items[0].row);
    EXPECT_EQ(page.items[0].row.timestamp_ms, 5000u);
    EXPECT_EQ(page.items[0].content.body, "ten records");
    EXPECT_EQ(stream_log::BatchHeader::decode(page.items[0].content.native)->records, 10u);
    EXPECT_EQ(page.items[1].content.body, "alone");
    EXPECT_EQ(page.items[1].content.routing_key, "key");
    EXPECT_EQ(page.items[1].content.properties.size(), 2u);
    EXPECT_EQ(std::tuple(page.first, page.next, page.end, page.group),
              std::tuple(Ordinal(0), Ordinal(11), Ordinal(11), only_group));
  }
}

TEST_F(LogReads, APageKeepsToItsLimitsButHasOneWholeRow) {
  fill(5, 98);
  EXPECT_EQ(offsets_of(read(leader, {.max_bytes = 1})), range(0, 1));
  EXPECT_EQ(offsets_of(read(leader, {.max_bytes = 300})), range(0, 3));
  EXPECT_EQ(offsets_of(read(outsider, {.max_records = 2})), range(0, 2));
}

TEST_F(LogReads, AWaitingReadWakesWithoutATimerAndWithoutTheDisk) {
  fill(1);
  for (const NodeId on : {leader, follower, outsider}) {
    const auto waiting = follow(on, published);
    wait(Milliseconds(4000));
    EXPECT_FALSE(*waiting);
    submit(leader, {message("new")});
    settle();
    ASSERT_TRUE(*waiting) << on.value;
    EXPECT_EQ(offsets_of(**waiting), Offsets{published - 1});
  }
  for (const NodeId on : {leader, follower, other})
    EXPECT_EQ(node(on).disk.entries_read, 0u);
}

TEST_F(LogReads, CommitsAreAnnouncedOnlyWhileAFollowerHasReaders) {
  const auto announcements = [this] {
    const std::size_t before = network.empty_appends;
    fill(5);
    return network.empty_appends - before;
  };
  fill(1);
  EXPECT_EQ(announcements(), 0u);
  LogReadId id;
  begin_read(follower, {.from = Ordinal(1000)}, &id);
  EXPECT_GE(announcements(), 5u);
  node(follower).log->cancel(id);
  wait(Milliseconds(4500));
  EXPECT_EQ(announcements(), 0u);
}

TEST_F(LogReads, AStreamThatWasNeverUsedIsEmpty) {
  EXPECT_EQ(ask<LogBounds>(follower, &Log::bounds, stream).value(), LogBounds());
  EXPECT_EQ(ask<Ordinal>(outsider, &Log::find_time, stream, 1u).value(), Ordinal());
  EXPECT_EQ(replay(follower), Offsets());
  const auto waiting = follow(follower, 0);
  fill(1);
  EXPECT_EQ(offsets_of(await(waiting)), range(0, 1));
}

TEST_F(LogReads, AnUncommittedEntryIsNotRead) {
  fill(1);
  node(leader).disk.holds_writes = node(other).disk.holds_writes = true;
  const auto on_leader = follow(leader, 1), on_follower = follow(follower, 1);
  submit(leader, {message("undecided")});
  wait(Milliseconds(500));
  EXPECT_FALSE(*on_leader || *on_follower);
  node(leader).disk.holds_writes = false;
  EXPECT_EQ(offsets_of(await(on_follower)), range(1, 2));
}

TEST_F(LogReads, TheLeaderAnswersForAFollowerThatLacksAConfirmedWrite) {
  publish_batch(3, "a", 1000);
  network.without_appends = {follower};
  publish_batch(4, "b", 2000);
  const BootTime began = network.reactor.now();
  for (const NodeId on : {follower, outsider}) {
    EXPECT_EQ(ask<LogBounds>(on, &Log::bounds, stream).value(),
              (LogBounds{Ordinal(0), Ordinal(3), Ordinal(7)}));
    EXPECT_EQ(ask<Ordinal>(on, &Log::find_time, stream, 1001u).value(), Ordinal(3));
    EXPECT_EQ(ask<Ordinal>(on, &Log::find_time, stream, 2001u).value(), Ordinal(7));
    EXPECT_EQ(replay(on), (Offsets{0, 3}));
    const LogReplicas replicas = ask<LogReplicas>(on, &Log::replicas, stream).value();
    EXPECT_EQ(replicas.leader, leader);
    EXPECT_EQ(replicas.term.value, node(leader).lane().groups().status(only_group)->term.value);
    EXPECT_EQ(replicas.members, (std::vector{NodeId(1), NodeId(2), NodeId(3)}));
  }
  EXPECT_EQ(network.reactor.now(), began);
}

TEST_F(LogReads, AFollowerReachesAKnownEndWithoutAskingAnotherNode) {
  fill(1);
  network.without_appends = {follower};
  fill(1);
  const std::size_t queries = network.queries;
  const auto page =
      begin_read(follower, {.from = Ordinal(1), .waits = false, .known_end = Ordinal(2)});
  settle();
  EXPECT_FALSE(*page);
  network.without_appends = {};
  fill(1);
  EXPECT_EQ(offsets_of(await(page)).at(0), 1u);
  EXPECT_EQ(network.queries, queries);
}

TEST_F(LogReads, AnotherNodeAnswersForAFollowerThatMissesAKnownEnd) {
  fill(1);
  network.without_appends = {follower};
  fill(1);
  const LogRead request{.from = Ordinal(1), .waits = false, .known_end = Ordinal(2)};
  const auto page = begin_read(follower, request);
  EXPECT_TRUE(wait_until([&] { return page->has_value(); }, Milliseconds(700)));
  EXPECT_EQ(offsets_of(await(page)), range(1, 2));
  wait(Milliseconds(1000));
  const BootTime began = network.reactor.now();
  EXPECT_EQ(offsets_of(read(follower, request)), range(1, 2));
  EXPECT_EQ(network.reactor.now(), began) << "a replica that is not current has waited";
}

TEST_F(LogReads, ANodeSaysWhetherItsReplicaIsCurrent) {
  const auto is_current = [this](NodeId asked) {
    const auto result = std::make_shared<Awaited<bool>::element_type>();
    node(other).log->check_current(asked, only_group, stream, into(result));
    return await(result).value();
  };
  wait(Milliseconds(10'000));
  EXPECT_TRUE(is_current(leader));
  EXPECT_TRUE(is_current(follower));
  EXPECT_FALSE(is_current(outsider));
  network.without_appends = {follower};
  fill(1);
  wait(Milliseconds(1000));
  EXPECT_FALSE(is_current(follower));
  network.without_appends = {};
  wait(Milliseconds(1000));
  EXPECT_TRUE(is_current(follower));
}

TEST_F(LogReads, ALeaderThatIsCutOffGivesNoBounds) {
  fill(1);
  network.cut_off = {leader};
  const Error error = error_of(ask<LogBounds>(leader, &Log::bounds, stream));
  EXPECT_EQ(error.code, ReplyCode::internal_error);
  EXPECT_THAT(error.text, HasSubstr("stream 'log' in vhost '/' is unavailable"));
}

TEST_F(LogReads, AReaderLeavesAReplicaThatFallsBehindAndReturnsToIt) {
  fill(1);
  auto waiting = follow(follower, 1);
  network.without_appends = {follower};
  fill(1);
  EXPECT_TRUE(wait_until([&] { return waiting->has_value(); }, Milliseconds(1500)));
  EXPECT_EQ(offsets_of(await(waiting)), range(1, 2));
  network.without_appends = {};
  wait(Milliseconds(1000));
  const std::size_t queries = network.queries;
  waiting = follow(follower, 2);
  fill(1);
  EXPECT_EQ(offsets_of(await(waiting)), range(2, 3));
  EXPECT_EQ(network.queries, queries);
}

TEST_F(LogReads, WaitingReadsOutliveTheLeaderAndAnyNodeThatServesThem) {
  fill(1);
  for (std::uint32_t n = 1; n <= 3; ++n) {
    const NodeId lost(n), survivor((n % 3) + 1);
    const auto local = follow(survivor, published), remote = follow(outsider, published);
    network.cut_off = {lost};
    ASSERT_TRUE(wait_until([this] { return find_leader(); }));
    fill(1);
    EXPECT_TRUE(wait_until([&] { return *local && *remote; }, Milliseconds(500))) << n;
    EXPECT_EQ(offsets_of(await(remote)), Offsets{published - 1});
    network.cut_off = {};
    for (const auto& [id, one] : network.nodes)
      for (const auto& [peer, unused] : network.nodes)
        if (id != peer && (id == lost || peer == lost)) {
          one->lane().on_peer(peer, peers::PeerEvent::leaders_lost);
          one->lane().on_peer(peer, peers::PeerEvent::leaders_up);
        }
    wait(Milliseconds(2000));
  }
}

TEST_F(LogReads, AThousandReadersAtOneOffsetShareTheirQueries) {
  fill(1);
  const std::size_t queries = network.queries;
  std::vector<Awaited<LogPage>> readers;
  for (std::uint32_t i = 0; i < 1000; ++i)
    readers.push_back(begin_read(outsider, {.from = Ordinal(1), .max_records = 2 - (i % 2)}));
  settle();
  submit(leader, {message("a"), message("b")});
  for (std::size_t i = 0; i < readers.size(); ++i) {
    const auto page = await(readers[i]);
    EXPECT_EQ(offsets_of(page), range(1, 3 - (i % 2)));
    EXPECT_EQ(page->next.value, 3 - (i % 2));
  }
  EXPECT_LE(network.queries - queries, 2u);
}

TEST_F(LogReads, FewQueriesAreRepeatedWhileTheGroupHasNoLeader) {
  fill(1);
  std::vector<Awaited<LogPage>> readers;
  for (std::uint64_t offset = 1; offset <= 200; ++offset)
    readers.push_back(follow(outsider, offset));
  const NodeId survivor = follower;
  network.cut_off = {leader, other};
  wait(Milliseconds(3000));
  const std::size_t queries = network.queries;
  wait(Milliseconds(1000));
  EXPECT_LE(network.queries - queries, 100u);
  network.cut_off.erase(other);
  ASSERT_TRUE(wait_until([this] { return find_leader(); }));
  std::vector<queue::ClientCommand> messages;
  while (messages.size() < readers.size())
    messages.emplace_back(message("m"));
  submit(survivor, std::move(messages));
  const auto have_rows = [&] {
    return std::ranges::all_of(readers, [](const auto& one) { return *one && **one; });
  };
  EXPECT_TRUE(wait_until(have_rows, Milliseconds(1000)));
}

TEST_F(LogReads, ACancelledReadIsNotAnsweredEvenFromAnotherReadsCallback) {
  LogReadId first, third;
  const auto cancelled = begin_read(follower, {}, &first);
  bool has_read = false;
  node(follower).log->read({stream}, [&](const auto&) {
    has_read = true;
    node(follower).log->cancel(third);
  });
  const auto cancelled_late = begin_read(follower, {}, &third);
  node(follower).log->cancel(first);
  fill(1);
  EXPECT_TRUE(wait_until([&] { return has_read; }));
  EXPECT_FALSE(*cancelled || *cancelled_late);
}

TEST_F(LogReads, DeletingTheStreamEndsItsReads) {
  fill(1);
  const auto local = follow(follower, 1), remote = follow(outsider, 1);
  fixture.run(catalog::DeleteQueue{stream});
  for (const NodeId id : {leader, follower, other})
    node(id).on_catalog(fixture.snapshot());
  EXPECT_EQ(error_of(await(local)).code, ReplyCode::not_found);
  EXPECT_EQ(error_of(await(remote)).code, ReplyCode::not_found) << "its catalog is behind";
  EXPECT_EQ(error_of(ask<LogBounds>(leader, &Log::bounds, stream)).code, ReplyCode::not_found);
}

TEST_F(LogReads, AQueueIsNotRead) {
  const QueueId queue = fixture.declare("plain");
  tell_catalog();
  EXPECT_EQ(error_of(read(leader, {queue})).code, ReplyCode::precondition_failed);
}

TEST_F(LogReads, APauseHoldsBackTheReadsThatObeyIt) {
  fill(1);
  const auto local = follow(follower, 1), remote = follow(outsider, 1);
  fixture.run(catalog::PauseQueue{"/", "log", true, "anna", 1});
  tell_catalog();
  fill(1);
  wait(Milliseconds(4000));
  EXPECT_FALSE(*local || *remote);
  EXPECT_EQ(replay(follower), Offsets());
  EXPECT_EQ(replay(outsider, {.obeys_pause = false}), range(0, 2));
  fixture.run(catalog::PauseQueue{"/", "log", false, "anna", 2});
  tell_catalog();
  EXPECT_EQ(offsets_of(await(local)), range(1, 2));
  EXPECT_EQ(offsets_of(await(remote)), range(1, 2));
}

TEST_F(LogCluster, OffsetsFromBeforeTheLevelAreReadOnceItHasRisen) {
  level = catalog::Level(3);
  start();
  fill(3);
  fixture.run(catalog::RaiseLevel{catalog::log_engine_level});
  tell_catalog();
  wait(Milliseconds(100));
  publish_batch(5, "five", 1);
  publish(message("last"));
  EXPECT_EQ(replay(follower), (Offsets{0, 1, 2, 3, 8}));
}

TEST_F(LogCluster, OnlyAReaderThatFollowsACompactedStreamGetsReplacedMessages) {
  start({{"x-compaction-key", "longstr", "k"}});
  for (const char key : {'a', 'b', 'a', 'b', 'b'})
    publish(message("value", std::string("\x20\0\0\0\0\x08\x01kS\0\0\0\x01", 13) + key));
  wait(Milliseconds(200));
  for (const NodeId on : {follower, outsider}) {
    EXPECT_EQ(replay(on), (Offsets{2, 4}));
    EXPECT_EQ(replay(on, {.follows_from = Ordinal(3)}), (Offsets{2, 3, 4}));
    EXPECT_EQ(replay(on, {.max_records = 1, .follows_from = Ordinal(0)}), range(0, 5));
  }
}

TEST_F(LogCluster, ALargeBodyIsReadInPartsAndASmallUploadIsJoined) {
  start({{"x-max-length-bytes", "long", "200000"}});
  const auto upload = [this](std::size_t size) {
    const queue::UploadId id(published + 1);
    submit(leader,
           {queue::Part{{1, ++published}, id, queue::own_copy({.body = std::string(size, 'p')})}});
    await_confirms();
    queue::Publish end = message("end");
    end.upload = id;
    end.upload_octets = size;
    publish(end);
  };
  upload(100'000);
  upload(2);
  wait(Milliseconds(200));
  MessageId first_part;
  for (const NodeId on : {follower, outsider}) {
    const LogPage page = read(on, {}).value();
    ASSERT_EQ(offsets_of(page), range(0, 2));
    EXPECT_EQ(page.items[0].content.body, "end");
    ASSERT_EQ(page.items[0].parts.size(), 1u);
    first_part = page.items[0].parts[0].at;
    EXPECT_EQ(ask<Part>(on, &Log::read_part, page.group, first_part).value().value().body,
              std::string(100'000, 'p'));
    EXPECT_EQ(page.items[1].content.body, "ppend");
    EXPECT_TRUE(page.items[1].parts.empty());
  }
  node(follower).disk.absent = {first_part.entry};
  EXPECT_TRUE(ask<Part>(follower, &Log::read_part, only_group, first_part).value());
  upload(150'000);
  wait(Milliseconds(200));
  EXPECT_FALSE(ask<Part>(follower, &Log::read_part, only_group, first_part).value());
}

TEST_F(LogCluster, AReplayReadsEachEntryOnceAndAhead) {
  start();
  fill(100, 1000);
  wait(Milliseconds(200));
  Disk& disk = node(follower).disk;
  const auto first = read(follower, {.max_bytes = 3500});
  EXPECT_EQ(offsets_of(first), range(0, 3));
  disk.holds_reads = true;
  EXPECT_EQ(offsets_of(read(follower, {.from = Ordinal(3), .max_bytes = 3500})), range(3, 6));
  disk.release_reads();
  EXPECT_EQ(replay(follower, {.from = Ordinal(6), .max_bytes = 3500}), range(6, 100));
  EXPECT_EQ(disk.entries_read, 100u);
}

TEST_F(LogCluster, AReplayDoesNotEvictRecentEntries) {
  config.budget.entry_cache_bytes = 40'000;
  start();
  fill(100, 1000);
  EXPECT_EQ(replay(leader, {.max_bytes = 3500}), range(0, 100));
  const std::size_t reads = node(leader).disk.entries_read;
  EXPECT_GT(reads, 50u);
  wait(Milliseconds(4000));
  EXPECT_EQ(replay(leader, {.from = Ordinal(90)}), range(90, 100));
  EXPECT_EQ(node(leader).disk.entries_read, reads);
}

TEST_F(OldLogReads, ManyReplaysShareABoundedNumberOfDiskReads) {
  start();
  fill(200);
  wait(Milliseconds(200));
  Disk& disk = node(follower).disk;
  disk.holds_reads = true;
  std::vector<Awaited<LogPage>> readers;
  for (std::uint64_t offset = 0; offset < 200; ++offset)
    readers.push_back(begin_read(follower, {.from = Ordinal(offset), .max_records = 1}));
  settle();
  EXPECT_EQ(disk.entries_read, 16u);
  disk.release_reads();
  settle();
  for (std::uint64_t offset = 0; offset < 200; ++offset) {
    ASSERT_TRUE(*readers[offset]) << offset;
    EXPECT_EQ(offsets_of(**readers[offset]), Offsets{offset});
  }
}

TEST_F(OldLogReads, ANodeWithoutAReplicaAsksForABoundedNumberOfPages) {
  start();
  fill(50);
  for (const NodeId id : {leader, follower, other})
    node(id).disk.holds_reads = true;
  const std::size_t queries = network.queries;
  std::vector<Awaited<LogPage>> readers;
  for (std::uint64_t offset = 0; offset < 40; ++offset)
    readers.push_back(begin_read(outsider, {.from = Ordinal(offset), .max_records = 1}));
  settle();
  EXPECT_EQ(network.queries - queries, 16u);
  for (const NodeId id : {leader, follower, other})
    node(id).disk.release_reads();
  for (std::uint64_t offset = 0; offset < 40; ++offset)
    EXPECT_EQ(offsets_of(await(readers[offset])), Offsets{offset});
}

// Eight pages of 128 KiB need seven pauses.
TEST_F(OldLogReads, AReplayPausesWhileAPublishOfItsNodeWaits) {
  start();
  fill(8, 128u << 10);
  wait(Milliseconds(200));
  step = Milliseconds(1);
  BootTime began = network.reactor.now();
  EXPECT_EQ(replay(follower), range(0, 8));
  EXPECT_EQ(network.reactor.now(), began);
  node(leader).disk.holds_writes = node(other).disk.holds_writes = true;
  submit(follower, {message("waits")});
  began = network.reactor.now();
  EXPECT_EQ(replay(follower), range(0, 8));
  EXPECT_GE(network.reactor.now() - began, Milliseconds(7));
}

TEST_F(OldLogReads, ASubscriptionGetsLargePagesOnlyWhileNobodyPublishes) {
  start();
  fill(8, 100'000);
  wait(Milliseconds(1500));
  EXPECT_EQ(offsets_of(read(follower, {.max_bytes = 1u << 20})), range(0, 8));
  node(leader).disk.holds_writes = node(other).disk.holds_writes = true;
  submit(follower, {message("waits")});
  settle();
  EXPECT_EQ(offsets_of(read(follower, {.max_bytes = 1u << 20})), range(0, 2));
}

TEST_F(OldLogReads, AnotherReplicaServesWhatOneCannotRead) {
  start();
  fill(6);
  Disk& disk = node(follower).disk;
  disk.damaged = {entry_of(1)};
  disk.absent = {entry_of(3)};
  wait(Milliseconds(200));
  EXPECT_EQ(replay(follower, {.max_records = 2}), range(0, 6));
  disk.holds_reads = true;
  EXPECT_EQ(offsets_of(read(follower, {.max_records = 1})), range(0, 1));
}

TEST_F(OldLogReads, ARowThatNoReplicaHasIsAnErrorAndIsNeverSkipped) {
  start();
  fill(6);
  const EntryIndex entry = entry_of(2);
  entry_of(3);
  wait(Milliseconds(200));
  node(leader).disk.absent = node(follower).disk.damaged = node(other).disk.absent = {entry};
  EXPECT_EQ(offsets_of(read(follower, {})), range(0, 2));
  for (const NodeId on : {follower, outsider}) {
    const Error error = error_of(read(on, {.from = Ordinal(2)}));
    EXPECT_EQ(error.code, ReplyCode::internal_error);
    EXPECT_THAT(error.text, HasSubstr("no replica can read offset 2 of stream 'log'"));
  }
  EXPECT_EQ(replay(follower, {.from = Ordinal(3)}), range(3, 6));
}

TEST_F(OldLogReads, AReaderContinuesAtTheOldestRowIfRetentionPassesItDuringARead) {
  start({{"x-max-length-bytes", "long", "3000"}});
  fill(3, 1000);
  const EntryIndex oldest = entry_of(0);
  wait(Milliseconds(200));
  Disk& disk = node(follower).disk;
  disk.holds_reads = true;
  const auto reading = follow(follower, 0);
  fill(2, 1000);
  disk.absent = {oldest};
  const std::size_t queries = network.queries;
  disk.release_reads();
  const auto page = await(reading);
  EXPECT_EQ(offsets_of(page).at(0), 2u);
  EXPECT_EQ(page->first, Ordinal(2));
  EXPECT_EQ(network.queries, queries);
}

TEST_F(LogCluster, PagesOfTheIndexAreLoadedOffTheReactor) {
  config.leader.segment_span = 4;
  config.groups.snapshots.log_bytes_min = config.groups.snapshots.log_bytes = 1;
  start();
  for (std::uint64_t i = 0; i < 40; ++i)
    publish_batch(1, "record", 1000 + i);
  wait(Milliseconds(1000));
  const auto early = begin_read(follower, {.from = Ordinal(9), .max_records = 1});
  const auto late = begin_read(follower, {.from = Ordinal(21), .max_records = 1});
  EXPECT_EQ(offsets_of(await(early)), Offsets{9});
  EXPECT_EQ(offsets_of(await(late)), Offsets{21});
  EXPECT_EQ(replay(follower), range(0, 40));
  EXPECT_GE(node(follower).disk.index_pages_read, 8u);
  EXPECT_EQ(ask<Ordinal>(follower, &Log::find_time, stream, 1013u).value(), Ordinal(13));
  EXPECT_EQ(node(leader).disk.index_pages_read, 1u);
  node(follower).disk.has_damaged_index = true;
  EXPECT_EQ(replay(follower), range(0, 40));
}

}  // namespace
}  // namespace warren::service::log_cluster
