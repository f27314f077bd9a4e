#include "broker/inspect/problems.h"

#include <gtest/gtest.h>

#include <string>

namespace warren::inspect {
namespace {

std::string problem_kinds(const Observations& observed) {
  std::string kinds;
  for (const Problem& problem : find_problems(observed)) {
    EXPECT_TRUE(problem.summary.ends_with('.') && problem.action.ends_with('.')) << problem.kind;
    kinds += (kinds.empty() ? "" : " ") + problem.kind;
  }
  return kinds;
}

TEST(FindProblems, ResourcesWarnBeforeTheirAlarms) {
  Node node{.running = true,
            .memory_used = 89,
            .memory_limit = 100,
            .disk_free = 200,
            .disk_free_limit = 100,
            .fd_total = 100};
  EXPECT_EQ(problem_kinds({.nodes = {node}}), "");
  node.memory_used = node.fd_used = 90;
  node.disk_free = 199;
  EXPECT_EQ(problem_kinds({.nodes = {node}}), "memory_high disk_low descriptors_high");
  node.disk_alarm = true;
  EXPECT_EQ(problem_kinds({.nodes = {node}}), "disk_alarm memory_high descriptors_high");
  node.memory_alarm = true;
  EXPECT_EQ(problem_kinds({.nodes = {node}}), "memory_alarm disk_alarm descriptors_high");
}

TEST(FindProblems, GroupsWithTheSameProblemAreReportedOnce) {
  const Group lagging{.commit = 20'000, .members = {{.name = "a", .online = true}}};
  EXPECT_EQ(problem_kinds({.groups = {lagging, lagging, Group(), Group()}}),
            "no_leader replica_lag");
}

TEST(FindProblems, ABacklogIsAProblemOnlyWithoutConsumers) {
  EXPECT_EQ(problem_kinds({.queues = {{.messages_ready = 1000, .consumers = 1}}}), "");
  EXPECT_EQ(problem_kinds({.queues = {{.messages_ready = 1000}}}), "no_consumers");
}

TEST(FindProblems, AnAlarmIsSplitIntoSummaryAndAction) {
  const Problem problem = find_problems({.alarms = {{"a", "No quorum. Start b"}}}).at(0);
  EXPECT_EQ(problem.summary, "Node a reports: No quorum.");
  EXPECT_EQ(problem.action, "Start b.");
}

}  // namespace
}  // namespace warren::inspect
