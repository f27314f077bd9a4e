#include "broker/protocols/kafka/groups/membership.h"

#include "tests/unit/broker/protocols/kafka/groups/group_rig.h"

namespace warren::kafka {
namespace {

using namespace std::chrono_literals;
using enum ErrorCode;
using enum GroupState;

class KafkaMembers : public GroupRig {
 protected:
  GroupOutcome join_with(const std::string& id, const Names& protocols) {
    Join action = request(id);
    action.protocols.clear();
    for (const std::string& protocol : protocols)
      action.protocols.push_back({protocol, id});
    return run(action);
  }
  ErrorCode ask_for_id(const std::string& id) {
    Join action = request(id);
    action.confirms_id = true;
    return run(action).error;
  }
  ErrorCode leave(const MemberName& member) { return run(group_action::Leave{member}).error; }
};

TEST_F(KafkaMembers, AJoinWaitsForAllMembersAndOnlyTheLeaderGetsTheirMetadata) {
  form({"m"});
  ASSERT_EQ(join("b"), none);
  const auto waiting = ask(Kind::join, "b");
  EXPECT_FALSE(*waiting);
  EXPECT_EQ(heartbeat("m"), rebalance_in_progress);
  join("m");
  ASSERT_TRUE(*waiting);
  EXPECT_EQ((*waiting)->generation, 2);
  EXPECT_EQ((*waiting)->leader, "m");
  EXPECT_TRUE((*waiting)->members.empty());
  EXPECT_EQ(answer(Kind::join, "m").members.at(0).metadata, subscription("a"));
  EXPECT_EQ(heartbeat("m"), none);
  EXPECT_EQ(ask(Kind::heartbeat, "m", 1)->value().error, illegal_generation);
}

TEST_F(KafkaMembers, ASyncWaitsForTheLeaderWhoseFirstAssignmentStays) {
  join("a");
  join("b");
  join("a");
  sync("b");
  const auto waiting = ask(Kind::sync, "b");
  EXPECT_FALSE(*waiting);
  run(group_action::Sync{{"a"}, 2, {{"b", "first"}, {"stranger", "x"}}});
  EXPECT_EQ(waiting->value().assignment, "first");
  EXPECT_EQ(sync("a"), none);
  EXPECT_EQ(answer(Kind::sync, "b").assignment, "first");
  EXPECT_EQ(answer(Kind::sync, "a").assignment, "");
}

TEST_F(KafkaMembers, ANewMemberEndsTheWaitingSyncs) {
  join("a");
  join("b");
  join("a");
  sync("b");
  const auto waiting = ask(Kind::sync, "b");
  join("c");
  EXPECT_EQ(waiting->value().error, rebalance_in_progress);
  EXPECT_EQ(sync("a"), rebalance_in_progress);
}

TEST_F(KafkaMembers, ASyncMustNameTheGenerationAndTheProtocol) {
  join("a");
  EXPECT_EQ(run(group_action::Sync{{"a"}, 2}).error, illegal_generation);
  EXPECT_EQ(run(group_action::Sync{{"b"}, 1}).error, unknown_member_id);
  EXPECT_EQ(run(group_action::Sync{{"a"}, 1, {}, "connect"}).error, inconsistent_group_protocol);
  EXPECT_EQ(run(group_action::Sync{{"a"}, 1, {}, {}, "sticky"}).error, inconsistent_group_protocol);
  EXPECT_EQ(run(group_action::Sync{{"a"}, 1, {}, "consumer", "range"}).error, none);
}

TEST_F(KafkaMembers, OnlyNewMetadataOrTheLeaderOfAStableGroupCausesARebalance) {
  form({"a", "b"});
  join("b");
  EXPECT_EQ(state(), stable);
  EXPECT_EQ(answer(Kind::join, "b").generation, 2);
  join("a");
  EXPECT_EQ(state(), preparing_rebalance);
  join("b");
  join("a");
  EXPECT_EQ(answer(Kind::join, "a").members.size(), 2u);
  EXPECT_EQ(membership().generation(), 3);
  join_with("b", {"range"});
  EXPECT_EQ(state(), preparing_rebalance);
}

TEST_F(KafkaMembers, TheMembersVoteAmongTheProtocolsThatAllSupport) {
  join_with("a", {"own", "range", "sticky"});
  join_with("b", {"sticky", "range"});
  join_with("c", {"other", "sticky", "range"});
  EXPECT_EQ(join_with("d", {"own", "other"}).error, inconsistent_group_protocol);
  EXPECT_EQ(join_with("d", {}).error, inconsistent_group_protocol);
  join_with("a", {"own", "range", "sticky"});
  EXPECT_EQ(membership().protocol(), "sticky");
}

TEST_F(KafkaMembers, OnlyAnEmptyGroupChangesItsType) {
  form({"a"});
  Join worker = request("b");
  worker.protocol_type = "connect";
  EXPECT_EQ(run(worker).error, inconsistent_group_protocol);
  leave({"a"});
  EXPECT_EQ(state(), empty);
  EXPECT_EQ(membership().generation(), 2);
  EXPECT_EQ(run(worker).error, none);
  EXPECT_EQ(membership().protocol_type(), "connect");
}

TEST_F(KafkaMembers, ARefusedJoinCreatesNoGroup) {
  EXPECT_EQ(join_with("a", {}).error, inconsistent_group_protocol);
  Join known = request("a");
  known.is_new = false;
  EXPECT_EQ(run(known).error, unknown_member_id);
  EXPECT_EQ(table.find(key), nullptr);
  EXPECT_EQ(table.memory_bytes(), 0u);
}

TEST_F(KafkaMembers, APendingMemberDelaysARebalanceUntilItJoinsLeavesOrTimesOut) {
  form({"a"});
  for (const char* id : {"b", "c", "d"})
    EXPECT_EQ(ask_for_id(id), member_id_required);
  EXPECT_EQ(state(), stable);
  EXPECT_EQ(ask_for_id("b"), none);
  join("a");
  EXPECT_EQ(leave({"c"}), none);
  pass(9'999ms);
  EXPECT_EQ(state(), preparing_rebalance);
  pass(1ms);
  EXPECT_EQ(state(), completing_rebalance);
  EXPECT_EQ(members(), Names({"a", "b"}));
}

TEST_F(KafkaMembers, EachNewMemberExtendsTheInitialDelayUpToTheRebalanceTimeout) {
  initial_delay_ms = 25'000;
  join("a");
  pass(24'999ms);
  join("b");
  pass(25s);
  join("c");
  pass(10s);
  join("d");
  EXPECT_EQ(state(), preparing_rebalance);
  pass(1ms);
  EXPECT_EQ(state(), completing_rebalance);
  EXPECT_EQ(members().size(), 4u);
  EXPECT_EQ(membership().generation(), 1);
}

TEST_F(KafkaMembers, ASilentMemberIsRemovedAfterItsSessionTimeout) {
  form({"a", "b"});
  pass_with_heartbeats(9'999ms, {"b"});
  EXPECT_EQ(state(), stable);
  pass(1ms);
  EXPECT_EQ(heartbeat("a"), unknown_member_id);
  EXPECT_EQ(heartbeat("b"), rebalance_in_progress);
  join("b");
  EXPECT_EQ(answer(Kind::join, "b").leader, "b");
}

TEST_F(KafkaMembers, ACommitCountsAsAHeartbeat) {
  form({"a"});
  pass(9s);
  commit("a", 1, 5);
  pass(9'999ms);
  EXPECT_EQ(state(), stable);
  pass(1ms);
  EXPECT_EQ(state(), empty);
}

TEST_F(KafkaMembers, AWaitingMemberNeedsNoHeartbeatsAndOneThatNeverJoinsIsRemoved) {
  form({"a", "b"});
  join("a");
  const auto waiting = ask(Kind::join, "a");
  pass_with_heartbeats(59'999ms, {"b"});
  EXPECT_TRUE(waiting->value().is_pending);
  EXPECT_EQ(members(), Names({"a", "b"}));
  pass(1ms);
  EXPECT_EQ(members(), Names({"a"}));
  pass(9'999ms);
  EXPECT_EQ(state(), completing_rebalance);
}

TEST_F(KafkaMembers, AMemberThatNeverSyncsIsRemovedAfterTheRebalanceTimeout) {
  join("a");
  join("b");
  join("a");
  sync("a");
  pass_with_heartbeats(59'999ms, {"a", "b"});
  EXPECT_EQ(state(), stable);
  pass(1ms);
  EXPECT_EQ(members(), Names({"a"}));
  EXPECT_EQ(state(), preparing_rebalance);
}

TEST_F(KafkaMembers, TheMembersThatWaitForASilentLeaderGetAFullSessionToJoinAgain) {
  join("a");
  join("b");
  join("a");
  sync("b");
  pass(19'999ms);
  EXPECT_EQ(members(), Names({"b"}));
  pass(1ms);
  EXPECT_EQ(state(), empty);
}

TEST_F(KafkaMembers, AStaticMemberTakesItsPredecessorsPlaceAndFencesIt) {
  form({"x/1", "b"});
  EXPECT_EQ(run(request("x/2")).value, Join::keeps_assignment);
  EXPECT_EQ(state(), stable);
  EXPECT_EQ(answer(Kind::join, "x/2").leader, "x/2");
  EXPECT_EQ(answer(Kind::join, "x/2").former_leader, "x/1");
  EXPECT_EQ(sync("x/2"), none);
  EXPECT_EQ(answer(Kind::sync, "x/2").assignment, "x/1");
  EXPECT_EQ(heartbeat("x/1"), fenced_instance_id);
  EXPECT_EQ(commit("x/1", 2, 5), fenced_instance_id);
  EXPECT_EQ(sync("x/1"), fenced_instance_id);
  EXPECT_EQ(leave(name("x/1")), fenced_instance_id);
  EXPECT_EQ(heartbeat("y/1"), unknown_member_id);
}

TEST_F(KafkaMembers, AStaticMemberRebalancesForAnotherProtocolOrDuringAnAssignment) {
  join_with("x/1", {"range", "sticky"});
  sync("x/1");
  EXPECT_EQ(join_with("x/2", {"sticky", "range"}).value, 0u);
  EXPECT_EQ(membership().generation(), 2);
  EXPECT_EQ(join_with("x/3", {"sticky", "range"}).value, 0u);
  EXPECT_EQ(membership().generation(), 3);
}

TEST_F(KafkaMembers, AStaticMemberThatMissesARebalanceStaysButDoesNotLead) {
  form({"x/1", "b"});
  join("c");
  join("b");
  pass_with_heartbeats(60s, {"x/1"});
  EXPECT_EQ(answer(Kind::join, "b").members.size(), 3u);
  EXPECT_EQ(leave({"", "x"}), none);
  EXPECT_EQ(leave({"", "x"}), unknown_member_id);
  EXPECT_EQ(members(), Names({"b", "c"}));
}

TEST_F(KafkaMembers, WaitingForAStaticMemberCostsAtMostOneCommandASecond) {
  Join impatient = request("x/1");
  impatient.rebalance_timeout_ms = 1;
  run(impatient);
  join("b");
  impatient.is_new = false;
  run(impatient);
  sync("x/1");
  leave({"b"});
  pass(1ms);
  const std::uint64_t timer = membership().timer().number;
  pass(999ms);
  EXPECT_EQ(state(), preparing_rebalance);
  EXPECT_EQ(membership().timer().number, timer);
}

TEST_F(KafkaMembers, ADelayedJoinOfAnotherConnectionFencesNobody) {
  form({"x/2"});
  connection = 2;
  const GroupOutcome refused = run(request("x/1"));
  EXPECT_EQ(refused.error, write_conflict);
  EXPECT_EQ(heartbeat("x/2"), none);
  EXPECT_EQ(run(request("x/1"), refused.value).error, none);
}

TEST_F(KafkaMembers, ADelayedJoinDoesNotFenceASuccessorThatHasTimedOut) {
  const auto checked_join = [this](const std::string& id, std::uint64_t seen) {
    return apply({key, request(id), 0, catalog_.index(), 2, seen, true});
  };
  for (const Names& others : {Names(), Names{"b"}}) {
    key.name += "2";
    const GroupOutcome first = checked_join("x/1", 0);
    EXPECT_EQ(first.error, write_conflict);
    Names all = others;
    all.emplace_back("x/2");
    form(all);
    pass_with_heartbeats(10s, others);
    ASSERT_EQ(members(), others);

    const GroupOutcome second = checked_join("x/1", first.value);
    EXPECT_EQ(second.error, write_conflict);
    EXPECT_EQ(heartbeat("x/2"), unknown_member_id);
    EXPECT_EQ(checked_join("x/1", second.value).error, none);
  }
}

TEST_F(KafkaMembers, ANewLeaderGivesAFullSessionAndIgnoresItsPredecessorsTimeouts) {
  form({"a"});
  applies_reports = false;
  pass(10s);
  const GroupCommand late = reported.at(0);
  reported.clear();
  applies_reports = true;
  elect();
  EXPECT_EQ(apply(late).error, not_coordinator);
  pass(9'999ms);
  EXPECT_EQ(state(), stable);
  pass(1ms);
  EXPECT_EQ(state(), empty);
}

TEST_F(KafkaMembers, ALeaderThatWasFrozenFirstWaitsForHeartbeats) {
  form({"a"});
  now += 30s;
  settle();
  pass(9'999ms);
  EXPECT_EQ(state(), stable);
  pass(1ms);
  EXPECT_EQ(state(), empty);
}

TEST_F(KafkaMembers, MetadataAndAssignmentsAreLimited) {
  const std::string large(group_limits::membership_bytes, 'x');
  join("a");
  Join heavy = request("b");
  heavy.protocols[0].metadata = large;
  EXPECT_EQ(run(heavy).error, group_max_size_reached);
  EXPECT_EQ(run(group_action::Sync{{"a"}, 1, {{"a", large}}}).error, group_max_size_reached);
  EXPECT_EQ(state(), preparing_rebalance);
}

TEST_F(KafkaMembers, RebalancesAreCountedUntilTheGroupHasSettled) {
  form({"a", "b"});
  pass_with_heartbeats(29s, {"a", "b"});
  EXPECT_EQ(membership().rebalances(stamp()).count, 2u);
  EXPECT_EQ(membership().rebalances(stamp()).since, epoch);
  pass(1s);
  EXPECT_EQ(membership().rebalances(stamp()).count, 0u);
}

}  // namespace
}  // namespace warren::kafka
