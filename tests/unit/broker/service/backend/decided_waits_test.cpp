#include "broker/service/backend/decided_waits.h"

#include <gtest/gtest.h>
#include <utility>
#include "tests/support/manual_reactor.h"

namespace warren::service {
namespace {

class DecidedWaitsTest : public testing::Test {
 protected:
  DecidedWaitsTest() {
    waits_.start(GroupId(1), [this] { ++done_; });
  }
  // This node answers, and the other one as given.
  void answer(bool other_answers) {
    ASSERT_EQ(asked_.size(), nodes_.size());
    for (const auto& [node, done] : std::exchange(asked_, {}))
      done(node == NodeId(1) || other_answers);
  }

  test::ManualReactor reactor_;
  std::vector<NodeId> nodes_{NodeId(1), NodeId(2)};
  std::vector<std::pair<NodeId, std::function<void(bool)>>> asked_;
  int done_ = 0;
  DecidedWaits waits_{reactor_, Milliseconds(15'000), [this] { return nodes_; },
                      [this](NodeId node, GroupId, Milliseconds, std::function<void(bool)> done) {
                        asked_.emplace_back(node, std::move(done));
                      }};
};

TEST_F(DecidedWaitsTest, ANodeThatDoesNotAnswerIsAskedAgain) {
  answer(false);
  reactor_.wait(Milliseconds(200));
  EXPECT_EQ(done_, 0);
  answer(true);
  EXPECT_EQ(done_, 1);
}

TEST_F(DecidedWaitsTest, AnAnswerThatMayBeTheNodesTimeoutDoesNotCount) {
  reactor_.wait(DecidedWaits::node_waits);
  answer(true);
  reactor_.wait(Milliseconds(200));
  EXPECT_EQ(done_, 0);
  answer(true);
  EXPECT_EQ(done_, 1);
}

TEST_F(DecidedWaitsTest, ASilentNodeIsAwaitedUntilItsPublishesAreNacked) {
  for (int second = 0; second < 15; ++second) {
    EXPECT_EQ(done_, 0);
    reactor_.wait(Milliseconds(900));
    answer(false);
    reactor_.wait(Milliseconds(100));
  }
  EXPECT_EQ(done_, 1);
  EXPECT_TRUE(asked_.empty());
}

TEST_F(DecidedWaitsTest, ANodeThatHasDiedIsNotAskedAgain) {
  answer(false);
  nodes_.pop_back();
  reactor_.wait(Milliseconds(200));
  answer(false);
  EXPECT_EQ(done_, 1);
}

TEST_F(DecidedWaitsTest, CallsDuringARoundShareTheNextOne) {
  for (int call = 0; call < 100; ++call)
    waits_.start(GroupId(1), [this] { ++done_; });
  answer(true);
  EXPECT_EQ(done_, 1);
  answer(true);
  EXPECT_EQ(done_, 101);
  reactor_.wait(Milliseconds(200));
  EXPECT_TRUE(asked_.empty());
}

TEST_F(DecidedWaitsTest, ARoundThatHangsDoesNotHoldUpLaterCalls) {
  const auto unanswered = std::exchange(asked_, {});
  waits_.start(GroupId(1), [this] { done_ += 10; });
  reactor_.wait(Milliseconds(50));
  answer(true);
  EXPECT_EQ(done_, 10);
}

}  // namespace
}  // namespace warren::service
