#include "broker/service/memory/memory_budget.h"

#include <gtest/gtest.h>
#include <list>
#include <optional>
#include <string>
#include "broker/service/memory/body_admission.h"
#include "tests/support/manual_reactor.h"

namespace warren::service {
namespace {

constexpr std::size_t mib = 1u << 20;

class Budget : public testing::Test {
 protected:
  // The pool for large bodies is full at 2 MiB, and exhausted at 12 MiB.
  Budget() { budget_->set_watermark(32 * mib); }
  BodyAdmission client(char name) {
    return {budget_, waiters_, [this, name] { admitted_ += name; }};
  }
  Charge& others_hold(Pool pool, std::size_t bytes) {
    others_.emplace_back(budget_, pool).set(bytes);
    return others_.back();
  }
  // With memory that only its clients can free.
  void use_up_reserve() {
    others_hold(Pool::interleaved, 8 * mib);
    others_hold(Pool::transactions, 7 * mib);
  }

  test::ManualReactor reactor_;
  const std::shared_ptr<MemoryBudget> budget_ = std::make_shared<MemoryBudget>();
  MemoryWaiters waiters_{reactor_, *budget_};
  std::string admitted_;
  std::list<Charge> others_;
};

TEST_F(Budget, AChargeCountsUntilItIsDestroyed) {
  std::optional<Charge> charge(std::in_place, budget_, Pool::output);
  charge->set(uncharged_bytes - 1);
  EXPECT_EQ(budget_->used(Pool::output), 0u);
  charge->set(2 * mib);
  EXPECT_TRUE(charge->is_excessive());
  EXPECT_FALSE(budget_->is_full(Pool::large_bodies));
  charge->add(-std::int64_t{mib});
  EXPECT_EQ(budget_->used(Pool::output), mib);
  charge.reset();
  EXPECT_EQ(budget_->used(Pool::output), 0u);
}

TEST_F(Budget, OutputGrowsByAtMostHalfOfTheHeadroom) {
  Charge& output = others_hold(Pool::output, 3 * mib);
  budget_->set_headroom(100 * mib);
  EXPECT_EQ(budget_->room(Pool::output), 9 * mib);
  budget_->set_headroom(4 * mib);
  EXPECT_EQ(budget_->room(Pool::output), 2 * mib);
  output.set(5 * mib);
  EXPECT_TRUE(budget_->is_exhausted(Pool::output));
  output.set(0);
  budget_->set_headroom(0);
  EXPECT_EQ(budget_->room(Pool::output), 2 * mib);  // consumers can still empty their queues
  EXPECT_EQ(budget_->room(Pool::large_bodies), 12 * mib);
}

TEST_F(Budget, ClientsAreAdmittedInOrderOfArrival) {
  BodyAdmission a = client('a'), b = client('b'), c = client('c');
  a.reserve(2 * mib, Pool::large_bodies);
  b.reserve(2 * mib, Pool::large_bodies);
  EXPECT_FALSE(a.waits());
  EXPECT_TRUE(b.waits());
  EXPECT_EQ(budget_->used(Pool::large_bodies), 2 * mib);
  a.release(2 * mib);
  c.reserve(2 * mib, Pool::large_bodies);
  reactor_.wait(Milliseconds(10));
  EXPECT_EQ(admitted_, "b");
  b.release(2 * mib);
  reactor_.wait(Milliseconds(100));
  EXPECT_EQ(admitted_, "bc");
}

TEST_F(Budget, APoolThatStaysFullGrowsToHalfOfItsHardLimit) {
  BodyAdmission a = client('a'), b = client('b'), c = client('c'), d = client('d');
  for (BodyAdmission* one : {&a, &b, &c, &d})
    one->reserve(2 * mib, Pool::large_bodies);
  reactor_.wait(Milliseconds(1000));
  EXPECT_EQ(admitted_, "bc");
  EXPECT_TRUE(d.waits());
}

TEST_F(Budget, SmallMessagesNeverWait) {
  BodyAdmission a = client('a'), b = client('b');
  a.reserve(2 * mib, Pool::small_bodies);
  b.reserve(uncharged_bytes - 1, Pool::small_bodies);
  EXPECT_FALSE(b.waits());
}

TEST_F(Budget, AClientInTheMiddleOfABodyIsRefusedRatherThanMadeToWait) {
  BodyAdmission a = client('a');
  a.reserve(2 * mib, Pool::large_bodies);
  EXPECT_TRUE(a.may_reserve(9 * mib));
  a.reserve(9 * mib, Pool::large_bodies);
  EXPECT_FALSE(a.waits());
  EXPECT_FALSE(a.may_reserve(mib));
}

TEST_F(Budget, InterleavedBodiesKeepNobodyWaitingWhileTheirPoolHasRoom) {
  BodyAdmission a = client('a'), b = client('b');
  for (int i = 0; i < 9; ++i)
    a.reserve(mib, Pool::large_bodies);
  EXPECT_FALSE(a.is_excessive());
  b.reserve(mib, Pool::large_bodies);
  EXPECT_FALSE(b.waits());
  ASSERT_TRUE(b.may_reserve(5 * mib));
  b.reserve(5 * mib, Pool::large_bodies);
  EXPECT_EQ(budget_->used(Pool::interleaved), 8 * mib);
  EXPECT_EQ(budget_->used(Pool::large_bodies), 7 * mib);
  EXPECT_FALSE(a.may_reserve(mib));
  a.release(9 * mib);
  b.release(6 * mib);
  EXPECT_EQ(budget_->used(Pool::interleaved) + budget_->used(Pool::large_bodies), 0u);
}

TEST_F(Budget, AWaitingClientKeepsToItsLimitToo) {
  BodyAdmission a = client('a'), b = client('b');
  a.reserve(2 * mib, Pool::large_bodies);
  b.reserve(mib, Pool::large_bodies);
  ASSERT_TRUE(b.waits());
  EXPECT_TRUE(b.may_reserve(10 * mib));
  EXPECT_FALSE(b.may_reserve(11 * mib));
}

TEST_F(Budget, AWaiterThatHasGoneTakesNothing) {
  BodyAdmission a = client('a'), c = client('c');
  a.reserve(2 * mib, Pool::large_bodies);
  client('b').reserve(2 * mib, Pool::large_bodies);
  c.reserve(mib, Pool::large_bodies);
  a.release(2 * mib);
  reactor_.wait(Milliseconds(100));
  EXPECT_EQ(admitted_, "c");
  EXPECT_EQ(budget_->used(Pool::large_bodies), mib);
}

TEST_F(Budget, ThePoolsShareOneTotal) {
  std::uint64_t total = 0;
  for (Pool pool :
       {Pool::output, Pool::pending, Pool::small_bodies, Pool::large_bodies, Pool::interleaved,
        Pool::replies, Pool::unrouted, Pool::alarm, Pool::transactions, Pool::fetches})
    total += others_hold(pool, budget_->room(pool)).bytes();
  EXPECT_EQ(total, 28 * mib);
}

TEST_F(Budget, TransactionsAreExhaustedEarlierWhileOtherPoolsHoldTheReserve) {
  others_hold(Pool::transactions, 2 * mib);
  others_hold(Pool::interleaved, 3 * mib);
  Charge& output = others_hold(Pool::output, 12 * mib);
  EXPECT_TRUE(budget_->is_exhausted(Pool::transactions));
  output.set(0);
  EXPECT_EQ(budget_->room(Pool::transactions), 6 * mib);
}

TEST_F(Budget, AnInterleavedBodyCountsTheReserveOnce) {
  others_hold(Pool::output, 11 * mib);
  BodyAdmission a = client('a');
  a.reserve(2 * mib, Pool::large_bodies);
  EXPECT_TRUE(a.may_reserve(4 * mib));
  EXPECT_FALSE(a.may_reserve(6 * mib));
}

TEST_F(Budget, AnEmptyReserveStopsNoClientBelowASoftLimit) {
  use_up_reserve();
  others_hold(Pool::output, 11 * mib);
  others_hold(Pool::pending, 4 * mib);
  for (Pool pool :
       {Pool::small_bodies, Pool::large_bodies, Pool::replies, Pool::unrouted, Pool::fetches})
    EXPECT_TRUE(budget_->admits(pool));
  EXPECT_FALSE(budget_->evicts_stalled_readers());
}

TEST_F(Budget, WithAnEmptyReserveAFullPoolAdmitsOneClientPerSecond) {
  use_up_reserve();
  BodyAdmission a = client('a'), b = client('b'), c = client('c'), d = client('d');
  for (BodyAdmission* one : {&a, &b, &c, &d})
    one->reserve(2 * mib, Pool::large_bodies);
  reactor_.wait(Milliseconds(900));
  EXPECT_EQ(admitted_, "");
  reactor_.wait(Milliseconds(900));
  EXPECT_EQ(admitted_, "b");
  reactor_.wait(Milliseconds(5000));
  EXPECT_EQ(admitted_, "bc") << "half of the hard limit";
}

}  // namespace
}  // namespace warren::service
