#include "broker/protocols/http/server/request_budget.h"

#include <gtest/gtest.h>

#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <optional>

namespace warren::http {
namespace {

constexpr std::size_t mib = 1u << 20;

class Budget : public testing::Test {
 protected:
  const std::shared_ptr<RequestBudget> budget =
      std::make_shared<RequestBudget>(32 * mib, Milliseconds(0));
};

TEST_F(Budget, AReservationHoldsItsBytesUntilItEnds) {
  std::optional<Reservation> first(budget);
  Reservation second(budget);
  ASSERT_TRUE(first->try_reserve(10 * mib));
  ASSERT_TRUE(first->try_reserve(20 * mib)) << "it grows, and is not charged twice";
  ASSERT_TRUE(first->try_reserve(5 * mib)) << "and does not shrink";
  EXPECT_FALSE(second.try_reserve(9 * mib));
  EXPECT_TRUE(second.try_reserve(8 * mib));
  first.reset();
  EXPECT_TRUE(second.try_reserve(28 * mib));
}

TEST_F(Budget, ARequestAboveTheBudgetRunsAloneButForSmallOnes) {
  Reservation huge(budget), other(budget);
  ASSERT_TRUE(other.try_reserve(2 * mib));
  EXPECT_FALSE(huge.try_reserve(1000 * mib));
  other.set(0);
  EXPECT_TRUE(huge.try_reserve(1000 * mib));
  EXPECT_FALSE(other.try_reserve(2 * mib));
  EXPECT_TRUE(other.try_reserve(mib / 4));
}

TEST_F(Budget, AnOverdraftHoldsUpOthersUntilItShrinks) {
  Reservation listing(budget), other(budget);
  listing.set(100 * mib);
  EXPECT_FALSE(other.try_reserve(2 * mib));
  listing.set(26 * mib);
  EXPECT_TRUE(other.try_reserve(2 * mib));
}

TEST_F(Budget, OnlyOneRequestOverdrawsIt) {
  Reservation first(budget), second(budget), third(budget);
  ASSERT_TRUE(first.try_reserve(20 * mib));
  EXPECT_TRUE(second.try_overdraw(20 * mib));
  EXPECT_FALSE(third.try_overdraw(20 * mib));
}

TEST(BudgetWaits, RequestsThatHoldAllAndWaitForMoreFinishInTurn) {
  const auto budget = std::make_shared<RequestBudget>(32 * mib, Milliseconds(5000));
  boost::asio::io_context io;
  std::array<std::optional<Reservation>, 2> requests;
  int finished = 0;
  for (auto& request : requests) {
    ASSERT_TRUE(request.emplace(budget).try_reserve(14 * mib));
    boost::asio::co_spawn(io, request->reserve(20 * mib),
                          [&](const std::exception_ptr&, bool reserved) {
                            finished += reserved;
                            request.reset();
                          });
  }
  io.run();
  EXPECT_EQ(finished, 2);
}

TEST_F(Budget, TinyRequestsNeverWait) {
  budget->small.used = budget->general.used = 32 * mib;
  Reservation probe(budget);
  EXPECT_TRUE(probe.try_reserve(Reservation::free_bytes));
  EXPECT_FALSE(probe.try_reserve(Reservation::free_bytes + 1));
}

TEST_F(Budget, LargeRequestsTakeTurnsWhileAmqpClientsHoldTheNodesReserve) {
  const auto node = std::make_shared<service::MemoryBudget>();
  node->set_watermark(32 * mib);
  budget->node_charge.emplace(node, service::Pool::http);
  service::Charge output(node, service::Pool::output);
  output.set(16 * mib);
  Reservation first(budget), second(budget), small(budget);
  EXPECT_TRUE(first.try_reserve(4 * mib));
  EXPECT_EQ(node->used(service::Pool::http), 4 * mib);
  EXPECT_FALSE(second.try_reserve(4 * mib));
  EXPECT_TRUE(small.try_reserve(mib / 4));
  output.set(0);
  EXPECT_TRUE(second.try_reserve(4 * mib));
}

}  // namespace
}  // namespace warren::http
