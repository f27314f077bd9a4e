#include "tests/unit/raft/fixture.h"

namespace warren::raft {
namespace {

TEST_F(RaftTest, RefusesAppendsThatDoNotFit) {
  Raft raft = founded(3);
  raft.step(append(Term(3), Index(7), Term(2), {3}));
  const Ready ready = take(raft);
  ASSERT_EQ(ready.messages_after_write.size(), 1U);
  EXPECT_TRUE(ready.messages_after_write.front().reject);
  EXPECT_EQ(ready.messages_after_write.front().hint, Index(1));
}

TEST_F(RaftTest, AConflictReplacesTheTail) {
  Raft raft = founded(3);
  raft.step(append(Term(1), Index(1), Term(1), {1, 1, 1}));
  take(raft);
  raft.step(append(Term(2), Index(2), Term(1), {2}));
  EXPECT_EQ(raft.log().last(), Index(3));
  EXPECT_EQ(raft.log().last_term(), Term(2));
  EXPECT_EQ(take(raft).entries.front().index, Index(3));
}

TEST_F(RaftTest, AnOldAppendDoesNotCutTheTail) {
  Raft raft = founded(3);
  raft.step(append(Term(1), Index(1), Term(1), {1, 1, 1}));
  raft.step(append(Term(1), Index(1), Term(1), {1}));
  EXPECT_EQ(raft.log().last(), Index(4));
}

TEST_F(RaftTest, CommitsOnlyWhatTheAppendShowsToMatch) {
  Raft raft = founded(3);
  raft.step(append(Term(1), Index(1), Term(1), {1, 1, 1}));
  raft.step(append(Term(2), Index(1), Term(1), {1}, Index(9)));
  EXPECT_EQ(raft.log().commit(), Index(2));
}

TEST_F(RaftTest, EntriesBelowTheCommitAreSkipped) {
  Raft raft = founded(3);
  raft.step(append(Term(1), Index(1), Term(1), {1, 1}, Index(3)));
  take(raft);
  sync(raft);
  raft.step(append(Term(1), Index(1), Term(1), {1, 1, 1}));
  const Ready ready = take(raft);
  EXPECT_EQ(ready.entries.size(), 1U);
  EXPECT_EQ(ready.messages_after_write.front().index, Index(4));
}

TEST_F(RaftTest, EntriesOfEarlierTermsCommitOnlyWithOneOfTheOwn) {
  Raft raft = founded(3);
  raft.step(append(Term(1), Index(1), Term(1), {1}));
  take(raft);
  sync(raft);
  lead(raft);
  raft.step(acknowledge(2, Term(2), Index(2)));
  EXPECT_EQ(raft.log().commit(), Index(1));
  raft.step(acknowledge(2, Term(2), Index(3)));
  EXPECT_EQ(raft.log().commit(), Index(3));
}

TEST_F(RaftTest, FollowersHearOfACommitInTheSameTurn) {
  Raft raft = founded(3);
  lead(raft);
  raft.step(acknowledge(3, Term(2), Index(2)));
  take(raft);
  raft.propose(data());
  take(raft);
  sync(raft);
  raft.step(acknowledge(3, Term(2), Index(3)));
  const Ready ready = take(raft);
  ASSERT_EQ(count(ready.messages, MessageKind::append_request), 1U);
  EXPECT_EQ(ready.messages.front().commit, Index(3));
  EXPECT_EQ(ready.committed.back().index, Index(3));
}

TEST_F(RaftTest, SmallAppendsAnnounceCommitsInSteps) {
  config_.tells_commits = false;
  config_.commit_step = 4;
  Raft raft = founded(3);
  lead(raft);
  raft.step(acknowledge(3, Term(2), Index(2)));
  take(raft);
  const auto announced_with = [&](std::size_t bytes) {
    raft.propose(std::make_shared<const std::string>(bytes, 'x'));
    const Ready ready = take(raft);
    sync(raft);
    raft.step(acknowledge(3, Term(2), raft.log().last()));
    const auto append = std::ranges::find(ready.messages, member(3), &Message::to);
    return append == ready.messages.end() ? 0 : append->commit.value;
  };
  std::vector<std::uint64_t> announced;
  for (const std::size_t bytes : {10'000, 10, 10, 10, 10, 10, 10'000})
    announced.push_back(announced_with(bytes));
  EXPECT_EQ(announced, (std::vector<std::uint64_t>{2, 2, 2, 2, 6, 6, 8}));
}

TEST_F(RaftTest, AFollowerThatWantsCommitsHearsOfThemAtOnce) {
  config_.tells_commits = false;
  Raft raft = founded(3);
  lead(raft);
  raft.step(acknowledge(3, Term(2), Index(2)));
  take(raft);
  for (const bool wants_commits : {true, false}) {
    raft.propose(data());
    take(raft);
    sync(raft);
    Message reply = acknowledge(3, Term(2), raft.log().last());
    reply.wants_commits = wants_commits;
    raft.step(reply);
    const Ready ready = take(raft);
    ASSERT_EQ(count(ready.messages, MessageKind::append_request), wants_commits ? 1U : 0U);
    if (wants_commits) EXPECT_EQ(ready.messages.back().commit, raft.log().last());
  }
}

TEST_F(RaftTest, ACommitMayTravelWithTheNextAppendOrHeartbeat) {
  config_.tells_commits = false;
  Raft raft = founded(3);
  lead(raft);
  raft.step(acknowledge(3, Term(2), Index(2)));
  take(raft);
  raft.propose(data());
  take(raft);
  sync(raft);
  raft.step(acknowledge(3, Term(2), Index(3)));
  const Ready committed = take(raft);
  EXPECT_EQ(committed.committed.back().index, Index(3));
  EXPECT_EQ(count(committed.messages, MessageKind::append_request), 0U);

  for (std::uint32_t i = 0; i < config_.heartbeat_ticks; ++i)
    raft.tick();
  const Ready beat = take(raft);
  const auto to_third = std::ranges::find_if(
      beat.messages, [](const Message& message) { return message.to == member(3); });
  ASSERT_NE(to_third, beat.messages.end());
  EXPECT_EQ(to_third->kind, MessageKind::heartbeat_request);
  EXPECT_EQ(to_third->commit, Index(3));

  raft.propose(data());
  const Ready next = take(raft);
  ASSERT_EQ(count(next.messages, MessageKind::append_request), 1U);
  EXPECT_EQ(next.messages.back().commit, Index(3));
}

TEST_F(RaftTest, AppendsArePipelinedWithinTheWindow) {
  config_.max_append_bytes = 100;
  config_.max_inflight_bytes = 300;
  Raft raft = founded(3);
  lead(raft);
  raft.step(acknowledge(2, Term(2), Index(2)));
  take(raft);
  for (int i = 0; i < 10; ++i)
    raft.propose(data(50));
  EXPECT_EQ(count(take(raft).messages, MessageKind::append_request), 3U);
  raft.step(acknowledge(2, Term(2), Index(3)));
  EXPECT_GE(count(take(raft).messages, MessageKind::append_request), 1U);
}

TEST_F(RaftTest, ManySmallEntriesAreSentAndAppliedAFewAtATime) {
  Raft raft = founded(3);
  lead(raft);
  raft.step(acknowledge(2, Term(2), Index(2)));
  take(raft);
  for (int i = 0; i < 5000; ++i)
    raft.propose(data());
  const Message last = take(raft).messages.back();
  EXPECT_EQ(last.entries.back().index, Index(2 + 1024));
  sync(raft);
  raft.step(acknowledge(2, Term(2), last.entries.back().index));
  const Ready next = take(raft);
  EXPECT_EQ(next.messages.back().entries.back().index, Index(2 + 2048));
  EXPECT_EQ(next.committed.size(), 256U);
  EXPECT_TRUE(raft.has_ready());
}

TEST_F(RaftTest, AcknowledgementsBeyondTheLogAreIgnored) {
  Raft raft = founded(3);
  lead(raft);
  raft.step(acknowledge(2, Term(2), Index(99)));
  EXPECT_EQ(raft.log().commit(), Index(1));
}

TEST_F(RaftTest, LearnersCountForNothing) {
  Raft raft = founded(1);
  lead(raft);
  Configuration next = voters(1);
  next.learners.push_back(member(2));
  EXPECT_EQ(raft.propose_configuration(next).outcome, ProposeOutcome::proposed);
  take(raft);
  raft.step(acknowledge(2, Term(2), Index(3)));
  EXPECT_EQ(raft.log().commit(), Index(2));
  sync(raft);
  EXPECT_EQ(raft.log().commit(), Index(3));
}

TEST_F(RaftTest, WhatALostTailAcknowledgedBeforeIsVoid) {
  Raft raft = founded(3);
  lead(raft);
  raft.propose(data());
  take(raft);
  raft.step(acknowledge(2, Term(2), Index(3)));  // and then loses it
  Message reply = acknowledge(2, Term(2), Index(3));
  reply.reject = true;
  reply.hint = Index(1);
  reply.log_term = Term(1);
  reply.abstain = true;
  raft.step(reply);
  sync(raft);
  EXPECT_EQ(raft.log().commit(), Index(2));      // not 3
  raft.step(acknowledge(2, Term(2), Index(3)));  // late, from before
  EXPECT_EQ(raft.log().commit(), Index(2));      // not 3
  take(raft);
  sync(raft);
  raft.step(acknowledge(3, Term(2), Index(4)));  // the no-op that the loss made
  EXPECT_EQ(raft.log().commit(), Index(4));
}

// Its node goes on routing by the catalog, and it is not taken for dead.
TEST_F(RaftTest, AFollowerWhoseDiskStandsStillFollowsTheCommitsOfANewTerm) {
  Raft raft = founded(3);
  raft.step(append(Term(2), Index(1), Term(1), {2}, Index(1)));
  EXPECT_EQ(count(take(raft).messages, MessageKind::append_reply), 0U) << "not durable here";
  raft.step(from(2, MessageKind::heartbeat_request, Term(2)));
  EXPECT_EQ(count(take(raft).messages, MessageKind::heartbeat_reply), 1U);
  raft.step(append(Term(2), Index(1), Term(1), {2, 2}, Index(3)));
  const Ready ready = take(raft);
  EXPECT_EQ(ready.committed.size(), 2U);
  EXPECT_EQ(count(ready.messages, MessageKind::append_reply), 0U);
}

TEST_F(RaftTest, ALeaderProbesASilentFollowerAgainWithEachHeartbeatAndLittle) {
  config_.max_probe_bytes = 200;
  Raft raft = founded(3);
  lead(raft);
  for (int i = 0; i < 10; ++i)
    raft.propose(data(50));
  raft.step(acknowledge(2, Term(2), Index(2)));
  take(raft);
  raft.step(from(3, MessageKind::heartbeat_reply, Term(2)));
  const Ready ready = take(raft);
  const auto probe = std::ranges::find(ready.messages, member(3), &Message::to);
  ASSERT_NE(probe, ready.messages.end());
  EXPECT_EQ(probe->kind, MessageKind::append_request);
  EXPECT_EQ(probe->commit, Index(2));
  EXPECT_LE(probe->entries.size(), 3U);
}

TEST_F(RaftTest, AGroupRestsOnlyWhileEveryMemberAnswers) {
  config_.rest_ticks = 30;
  Raft raft = founded(3);
  lead(raft);
  for (std::uint32_t node : {2, 3})
    raft.step(acknowledge(node, Term(2), Index(2)));
  std::uint32_t clock = 0;
  const auto beats = [&](std::uint32_t silent) {
    std::vector<std::uint32_t> at;
    for (int i = 0; i < 60; ++i) {
      raft.tick({}, ++clock);
      for (Message message : take(raft).messages) {
        if (message.kind != MessageKind::heartbeat_request || message.to.node == silent) continue;
        if (message.to.node == 2) at.push_back(clock);
        message.kind = MessageKind::heartbeat_reply;
        std::swap(message.from, message.to);
        raft.step(message);
      }
    }
    return at;
  };
  beats(0);
  EXPECT_EQ(beats(0), (std::vector<std::uint32_t>{90, 120}));
  EXPECT_EQ(raft.ticks_until_due(clock), 30U);
  EXPECT_EQ(beats(3), (std::vector<std::uint32_t>{150, 160, 170, 180}));
}

}  // namespace
}  // namespace warren::raft
