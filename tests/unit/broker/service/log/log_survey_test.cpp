// Surveys and reads from a time, from service::Log to the replicas.
#include "tests/unit/broker/service/log/log_cluster.h"

namespace warren::service::log_cluster {
namespace {

class LogSurveys : public LogCluster {
 protected:
  Awaited<LogExtents> begin_survey(NodeId on, LogSurvey request) {
    request.group = only_group;
    const auto result = std::make_shared<Awaited<LogExtents>::element_type>();
    node(on).log->survey(std::move(request), into(result));
    settle();
    return result;
  }
  LogExtent extent_of(NodeId on, std::uint64_t from, std::uint32_t max_bytes = 1000) {
    const LogSurvey request{
        .streams = {{stream, Ordinal(from), max_bytes}}, .max_bytes = 1000, .finds_times = true};
    return await(begin_survey(on, request)).value().at(0);
  }
  Awaited<LogExtents> watch(NodeId on, Milliseconds time = Milliseconds(2000)) {
    const Ordinal end(published);
    return begin_survey(on, {.streams = {{stream, end, 0, end}}, .wait = time});
  }
  void start_with_small_pages() {
    config.leader.segment_span = 4;
    config.groups.snapshots.log_bytes_min = config.groups.snapshots.log_bytes = 1;
    start();
  }
  std::optional<std::uint64_t> find(NodeId on, std::uint64_t from, std::uint64_t time_ms) {
    const LogRead request{
        .from = Ordinal(from), .max_bytes = 0, .waits = false, .from_time_ms = time_ms};
    const LogPage page = read(on, request).value();
    return page.items.empty() ? std::nullopt : std::optional(page.items[0].row.offset.value);
  }
};

TEST_F(LogSurveys, EveryNodeGetsTheLeadersExtents) {
  start();
  network.without_appends = {follower};
  fill(5, 98);
  const LogExtent extent = extent_of(leader, 1, 350);
  EXPECT_EQ(std::tuple(extent.first, extent.end, extent.stored_bytes),
            std::tuple(Ordinal(0), Ordinal(5), 500u));
  EXPECT_EQ(std::tuple(extent.backlog, extent.first_row_bytes, extent.backlog_bytes),
            std::tuple(Backlog::cut, 100u, 300u));
  EXPECT_EQ(extent_of(follower, 1, 350), extent);
  EXPECT_EQ(extent_of(outsider, 1, 350), extent);
  EXPECT_EQ(extent_of(leader, 1, 0).backlog_bytes, 100u);
  EXPECT_EQ(extent_of(leader, 1).backlog, Backlog::whole);
  EXPECT_EQ(extent_of(leader, 5).backlog, Backlog::none);
}

TEST_F(LogSurveys, ManyStreamsTakeOneQueryAndAreMeasuredUpToTheLimit) {
  start();
  fill(5, 98);
  LogSurvey request{.max_bytes = 600};
  request.streams.assign(3, {stream, Ordinal(0), 1000});
  request.streams.resize(1000, {declare("unused")});
  const std::size_t queries = network.queries;
  const LogExtents extents = await(begin_survey(follower, request)).value();
  EXPECT_EQ(network.queries, queries + 1);
  EXPECT_EQ(extents.at(1).backlog, Backlog::whole);
  EXPECT_EQ(extents.at(2).backlog, Backlog::unmeasured);
  EXPECT_EQ(extents.at(999), LogExtent());
}

TEST_F(LogSurveys, ADeposedLeaderNeverReportsAnEndBelowTheReader) {
  start();
  fill(1);
  const NodeId deposed = leader;
  network.cut_off = {deposed};
  const auto within = begin_survey(deposed, {.streams = {{stream, Ordinal(1)}}});
  const auto beyond = begin_survey(deposed, {.streams = {{stream, Ordinal(2)}}});
  const auto confirmed = begin_survey(deposed, {.streams = {{stream}}, .is_confirmed = true});
  EXPECT_TRUE(*within) << "an ordinary survey needs no quorum";
  EXPECT_FALSE(await(beyond));
  EXPECT_FALSE(await(confirmed));
  ASSERT_TRUE(wait_until([this] { return find_leader(); }));
  EXPECT_EQ(extent_of(leader, 2).end, Ordinal(1));
}

TEST_F(LogSurveys, ACommitEndsAWaitWithoutATimer) {
  start();
  const QueueId watched = stream, busy = declare("busy");
  for (const NodeId on : {leader, follower, outsider}) {
    const Ordinal end = extent_of(on, 0).end;
    const auto waiting =
        begin_survey(on, {.streams = {{watched, end, 0, end}}, .wait = Milliseconds(2000)});
    stream = busy;
    fill(1);
    stream = watched;
    wait(Milliseconds(1000));
    EXPECT_FALSE(*waiting);
    submit(leader, {message("new")});
    settle();
    ASSERT_TRUE(*waiting) << on.value;
    EXPECT_EQ(await(waiting).value().at(0).end, end.next());
  }
}

TEST_F(LogSurveys, AWaitEndsAtItsTimeAndWithAPauseOrADeletion) {
  start();
  fill(1);
  EXPECT_EQ(await(watch(outsider, Milliseconds(300))).value().at(0).end, Ordinal(1));
  auto waiting = watch(follower);
  fixture.run(catalog::PauseQueue{"/", "log", true, "anna", 1});
  node(leader).lane().set_catalog(fixture.snapshot(), {.arguments_changed = {stream}});
  EXPECT_TRUE(wait_until([&] { return waiting->has_value(); }, Milliseconds(1500)));
  EXPECT_TRUE(await(waiting).value().at(0).is_paused);
  waiting = watch(follower);
  fixture.run(catalog::DeleteQueue{stream});
  tell_catalog();
  EXPECT_TRUE(wait_until([&] { return waiting->has_value(); }, Milliseconds(1500)));
  EXPECT_TRUE(await(waiting).value().at(0).is_deleted);
}

TEST_F(LogSurveys, AWaitMovesToTheNextLeader) {
  start();
  fill(1);
  const auto waiting = watch(outsider, Milliseconds(60'000));
  network.cut_off = {leader};
  ASSERT_TRUE(wait_until([this] { return find_leader(); }));
  fill(1);
  EXPECT_EQ(await(waiting).value().at(0).end, Ordinal(2));
}

TEST_F(LogSurveys, TimesInAnyOrderAreFoundThroughPagesOnTheDisk) {
  start_with_small_pages();
  for (std::uint64_t i = 0; i < 40; ++i)
    publish_batch(1, "record", i == 13 ? 9000 : i == 30 ? 5000 : 1000 - i);
  wait(Milliseconds(1000));
  EXPECT_EQ(extent_of(follower, 40).highest_timestamp_ms, 9000u);
  EXPECT_EQ(extent_of(follower, 9).backlog, Backlog::unmeasured);
  EXPECT_EQ(find(follower, 0, 4000), 13u);
  EXPECT_EQ(node(follower).disk.index_pages_read, 1u);
  EXPECT_EQ(find(follower, 14, 4000), 30u);
  EXPECT_EQ(find(outsider, 31, 4000), std::nullopt);
  EXPECT_EQ(find(outsider, 0, 9001), std::nullopt);
  EXPECT_EQ(find(leader, 2, 0), 2u);
}

}  // namespace
}  // namespace warren::service::log_cluster
