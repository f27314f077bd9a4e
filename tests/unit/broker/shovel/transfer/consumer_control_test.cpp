#include "broker/shovel/transfer/consumer_control.h"

#include <gtest/gtest.h>

namespace warren::shovel {
namespace {

class ConsumerControlTest : public testing::Test {
 protected:
  using Action = ConsumerControl::Action;
  using Spool = ConsumerControl::Spool;

  // Answers every action, and returns the prefetch of the consumer; 0 if there is none.
  int settle(ConsumerControl& control, const ConsumerControl::Situation& situation) {
    for (Action action; (action = control.next(now_, situation)) != Action::none;)
      action == Action::start ? control.on_started() : control.on_cancelled();
    return control.state() == ConsumerControl::State::consuming ? control.prefetch() : 0;
  }

  ConsumerControl control_{1000, false};
  ConsumerControl::Time now_;
};

TEST_F(ConsumerControlTest, OnlyOneRequestIsOutstanding) {
  EXPECT_EQ(control_.next(now_, {}), Action::start);
  EXPECT_EQ(control_.next(now_, {.is_wanted = false}), Action::none);
  control_.on_started();
  EXPECT_EQ(control_.next(now_, {.is_wanted = false}), Action::cancel);
  EXPECT_EQ(control_.next(now_, {}), Action::none);
  control_.on_cancelled();
  EXPECT_EQ(control_.next(now_, {}), Action::start);
}

TEST_F(ConsumerControlTest, ANewDemandWaitsForTheMessagesOfTheLastConsumer) {
  EXPECT_EQ(settle(control_, {}), 1000);
  EXPECT_EQ(settle(control_, {.is_wanted = false}), 0);
  EXPECT_EQ(settle(control_, {.has_waiting = true}), 0);
  EXPECT_EQ(settle(control_, {.spool = Spool::in_use}), 0);
  EXPECT_EQ(settle(control_, {}), 1000);
}

TEST_F(ConsumerControlTest, ALargeSpoolLowersThePrefetchUntilItHasBeenEmptyForAWhile) {
  EXPECT_EQ(settle(control_, {}), 1000);
  EXPECT_EQ(settle(control_, {.in_memory = 300, .spool = Spool::in_use}), 1000);
  EXPECT_EQ(settle(control_, {true, true, 300, Spool::too_large}), 300);
  EXPECT_EQ(settle(control_, {true, true, 200, Spool::too_large}), 300);
  now_ += std::chrono::seconds(29);
  EXPECT_EQ(settle(control_, {}), 300);
  for (const int prefetch : {600, 1000, 1000}) {
    now_ += std::chrono::seconds(30);
    EXPECT_EQ(settle(control_, {}), prefetch);
  }
}

TEST_F(ConsumerControlTest, AProbeTakesOneMessageUntilThereIsProgress) {
  ConsumerControl probing(1000, true);
  now_ += std::chrono::hours(1);
  EXPECT_EQ(settle(probing, {}), 1);
  probing.on_progress();
  EXPECT_EQ(settle(probing, {}), 1000);
}

}  // namespace
}  // namespace warren::shovel
