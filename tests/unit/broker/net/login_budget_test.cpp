#include "broker/net/login_budget.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "broker/net/connection_set.h"
#include "tests/support/manual_reactor.h"

namespace warren::net {
namespace {

struct Applicant final : Connection {
  void close() override { is_closed = true; }
  bool awaits_client() override { return is_silent; }
  bool admit() {
    return ticket->admit([this] { is_ready = true; });
  }
  bool reserve_input(std::size_t capacity) {
    return ticket->reserve_input(capacity, [this] { is_ready = true; });
  }

  std::shared_ptr<LoginTicket> ticket;
  bool is_closed = false, is_silent = false, is_ready = false;
};

// There is room for 4 connections, 192 arrivals, and two frames of 64 KiB.
struct LoginBudgetTest : testing::Test {
  static constexpr std::size_t frame = 64 << 10;

  Applicant& arrive() {
    const auto& one = applicants.emplace_back(std::make_shared<Applicant>());
    one->ticket = budget->add(256 << 10);
    one->ticket->attach(one);
    return *one;
  }
  void fill_connections() {
    for (int i = 0; i < 4; ++i)
      ASSERT_TRUE(arrive().admit());
  }

  test::ManualReactor reactor;
  std::size_t watermark = 6 << 20;
  std::shared_ptr<LoginBudget> budget =
      std::make_shared<LoginBudget>(reactor, [this] { return watermark; });
  std::vector<std::shared_ptr<Applicant>> applicants;
};

TEST_F(LoginBudgetTest, SilentClientsLeaveRoomForOneThatSpeaks) {
  for (int i = 0; i < 100; ++i)
    arrive().is_silent = true;
  EXPECT_FALSE(applicants.back()->ticket->is_admitted());
  EXPECT_TRUE(arrive().admit());
}

TEST_F(LoginBudgetTest, TheOldestArrivalGivesWayAtTheLimit) {
  fill_connections();
  const Applicant &oldest = arrive(), &next = arrive();
  for (int i = 2; i < 192; ++i)
    arrive();
  EXPECT_FALSE(oldest.is_closed);
  arrive();
  EXPECT_TRUE(oldest.is_closed);
  EXPECT_FALSE(next.is_closed);
}

TEST_F(LoginBudgetTest, TheNewestWaiterGetsTheRoomOfALogin) {
  fill_connections();
  Applicant &earlier = arrive(), &later = arrive();
  EXPECT_FALSE(later.admit());
  EXPECT_FALSE(earlier.admit());
  applicants[0]->ticket->release();
  reactor.run();
  EXPECT_TRUE(later.is_ready && later.ticket->is_admitted());
  EXPECT_FALSE(earlier.is_ready);
}

TEST_F(LoginBudgetTest, AStalledClientIsClosedOnlyForOneThatWaits) {
  fill_connections();
  applicants[1]->is_silent = applicants[2]->is_silent = true;
  reactor.wait(2 * LoginBudget::max_stall);
  EXPECT_FALSE(applicants[1]->is_closed);
  Applicant& waiter = arrive();
  EXPECT_FALSE(waiter.admit());
  reactor.wait(Milliseconds(100));
  EXPECT_TRUE(waiter.is_ready && applicants[1]->is_closed);
  EXPECT_FALSE(applicants[0]->is_closed || applicants[2]->is_closed);
}

TEST_F(LoginBudgetTest, TimeInWhichTheServerIsBusyDoesNotCountAgainstAClient) {
  fill_connections();
  EXPECT_FALSE(arrive().admit());
  reactor.wait(2 * LoginBudget::max_stall);
  applicants[0]->is_silent = true;
  reactor.wait(LoginBudget::max_stall / 2);
  EXPECT_FALSE(applicants[0]->is_closed);
  reactor.wait(LoginBudget::max_stall);
  EXPECT_TRUE(applicants[0]->is_closed);
}

TEST_F(LoginBudgetTest, ALargeFrameWaitsWhileOrdinaryOnesPass) {
  fill_connections();
  EXPECT_TRUE(applicants[0]->reserve_input(frame) && applicants[1]->reserve_input(frame));
  EXPECT_FALSE(applicants[2]->reserve_input(frame));
  EXPECT_TRUE(applicants[3]->reserve_input(LoginBudget::included_input_bytes));
  applicants[1]->is_silent = true;
  reactor.wait(LoginBudget::max_stall);
  EXPECT_TRUE(applicants[1]->is_closed && applicants[2]->is_ready);
}

TEST_F(LoginBudgetTest, AnOlderConnectionDoesNotTakeTheRoomForWhichANewerOneWaits) {
  fill_connections();
  EXPECT_TRUE(applicants[0]->reserve_input(frame) && applicants[1]->reserve_input(frame / 2));
  EXPECT_FALSE(applicants[3]->reserve_input(frame));
  EXPECT_FALSE(applicants[2]->reserve_input(frame / 4));
  EXPECT_TRUE(applicants[1]->reserve_input(frame / 2)) << "it has that already";
  applicants[1]->ticket->release();
  reactor.run();
  EXPECT_TRUE(applicants[3]->is_ready);
  EXPECT_FALSE(applicants[2]->is_ready);
}

TEST_F(LoginBudgetTest, ALateClientGetsTimeForItsFrame) {
  fill_connections();
  applicants[1]->is_silent = true;
  reactor.wait(2 * LoginBudget::max_stall);
  EXPECT_TRUE(applicants[0]->reserve_input(frame) && applicants[1]->reserve_input(frame));
  EXPECT_FALSE(applicants[2]->reserve_input(frame));
  reactor.wait(Milliseconds(300));
  EXPECT_FALSE(applicants[1]->is_closed);
  reactor.wait(Milliseconds(300));
  EXPECT_TRUE(applicants[1]->is_closed);
}

TEST_F(LoginBudgetTest, HoldersThatAllNeedMoreTakeTurns) {
  fill_connections();
  EXPECT_TRUE(applicants[0]->reserve_input(frame) && applicants[1]->reserve_input(frame));
  EXPECT_FALSE(applicants[1]->reserve_input(10 * frame));
  EXPECT_TRUE(applicants[0]->reserve_input(10 * frame));
  applicants[0]->ticket->release();
  reactor.run();
  EXPECT_TRUE(applicants[1]->is_ready);
}

TEST_F(LoginBudgetTest, AHigherWatermarkAdmitsWaitersAndEndsTheTimer) {
  fill_connections();
  Applicant& waiter = arrive();
  EXPECT_FALSE(waiter.admit());
  watermark *= 10;
  reactor.wait(Milliseconds(1000));
  EXPECT_TRUE(waiter.is_ready);
  EXPECT_EQ(reactor.wake_ups, 1);
}

}  // namespace
}  // namespace warren::net
