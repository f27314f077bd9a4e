#include "broker/inspect/node/ledger/loss_watch.h"

#include <gtest/gtest.h>

#include <vector>

#include "broker/inspect/ledger/loss_problems.h"
#include "tests/unit/broker/cluster/lane/lane_fixture.h"

namespace warren::inspect {
namespace {

class LossWatchTest : public cluster::LaneTest {
 protected:
  LossWatch watch_of_lane() {
    tell_catalog();
    return LossWatch(lanes->at(0));
  }
};

TEST_F(LossWatchTest, ReportsDamagedMessagesButNoConfiguredDrops) {
  const QueueId damaged = fixture.declare("damaged"), limited = fixture.declare("limited");
  LossWatch watch = watch_of_lane();
  queue::Effects effects;
  effects.damaged = {damaged, damaged};
  effects.died = {{{limited}, queue::DeathReason::maxlen}};
  watch.on_applied(effects);
  const std::vector<QueueLoss> losses = watch.current();
  ASSERT_EQ(losses.size(), 1u);
  const Problem problem = problem_of_loss(losses[0]);
  EXPECT_EQ(problem.kind, "messages_damaged");
  EXPECT_TRUE(problem.summary.starts_with("Queue 'damaged' in vhost '/' has recently lost 2 "));
  EXPECT_EQ(watch.totals()[LossKind::messages_damaged], 2u);
}

TEST_F(LossWatchTest, CountsNeitherForwardedLettersNorQuestionsAboutPreparedMessages) {
  using enum queue_group::DeadLetterObstacle;
  const QueueId queue = fixture.declare("q");
  LossWatch watch = watch_of_lane();
  const std::vector<queue_group::DeadLetterAnswer> answers{
      {.queue = queue, .done = true, .is_lost = false, .obstacle = refused},
      {.queue = queue, .done = true, .is_lost = true, .obstacle = none},
      {.queue = queue, .done = false, .is_lost = true, .obstacle = unroutable},
      {.queue = queue, .done = true, .is_lost = true, .obstacle = unroutable}};
  watch.on_letters(answers);
  EXPECT_EQ(watch.totals()[LossKind::dead_letters_lost], 1u);
}

}  // namespace
}  // namespace warren::inspect
