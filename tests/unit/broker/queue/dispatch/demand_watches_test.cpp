#include "broker/queue/dispatch/demand_watches.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

// The link is on session b, and the consumers are on session a.
class DemandWatchesTest : public testing::Test, public World {
 protected:
  static constexpr Milliseconds max_wait{5000};

  DemandWatchesTest() { start(); }

  void watch(bool is_consuming, QueueId queue = orders) {
    dispatcher.demand().add(session_b, 7, {queue, is_consuming, 3}, now + max_wait);
  }
  // Runs the dispatcher until it rests, and returns the watch's answer if there is one.
  std::optional<bool> answer() {
    std::optional<bool> wants;
    while (dispatcher.has_work()) {
      for (const DemandAnswer& given : poll().demands) {
        EXPECT_FALSE(wants.has_value());
        wants = given.wants_messages;
      }
      std::ranges::copy(last.handouts, std::back_inserter(handouts));
      if (!last.needs.empty()) commit(last.needs);
    }
    return wants;
  }
  void add_other_link() {
    dispatcher.add_consumer(session_a,
                            {.number = ConsumerNumber(9), .queue = orders, .priority = -1});
  }
  // The link is consuming, and the only consumer has no room.
  void fill_consumer(QueueId queue = orders) {
    consume(session_a, 1, queue, 1);
    publish(queue);
    answer();
    watch(true, queue);
  }

  std::vector<Handout> handouts;
};

TEST_F(DemandWatchesTest, AConsumerOfAnEmptyQueueStartsTheLinkAndItsCancelStopsIt) {
  watch(false);
  EXPECT_EQ(answer(), std::nullopt);
  consume(session_a, 1, orders);
  EXPECT_EQ(answer(), true);
  watch(true);
  EXPECT_EQ(answer(), std::nullopt);
  EXPECT_EQ(dispatcher.counts(orders).consumers, 1u);
  dispatcher.cancel_consumer(session_a, ConsumerNumber(1), now);
  EXPECT_EQ(answer(), false);
}

TEST_F(DemandWatchesTest, AnotherLinkIsNoDemand) {
  add_other_link();
  watch(false);
  EXPECT_EQ(answer(), std::nullopt);
}

TEST_F(DemandWatchesTest, LocalMessagesComeFirst) {
  publish_many(orders, 2);
  consume(session_a, 1, orders, 1);
  watch(false);
  EXPECT_EQ(answer(), std::nullopt);
  settle(session_a, handouts.at(0));
  EXPECT_EQ(answer(), std::nullopt);
  settle(session_a, handouts.at(1));
  EXPECT_EQ(answer(), true);
}

TEST_F(DemandWatchesTest, AConsumerThatStaysFullStopsTheLink) {
  fill_consumer();
  EXPECT_EQ(answer(), std::nullopt);
  EXPECT_LE(dispatcher.next_deadline().value(), now + demand_linger);
  pass(demand_linger.count());
  EXPECT_EQ(answer(), false);
}

TEST_F(DemandWatchesTest, AConsumerThatIsFullForMomentsDoesNotStopTheLink) {
  fill_consumer();
  for (int round = 0; round < 10; ++round) {
    EXPECT_EQ(answer(), std::nullopt);
    pass(demand_linger.count() - 1);
    settle(session_a, handouts.back());
    EXPECT_EQ(answer(), std::nullopt);
    publish(orders);
  }
}

TEST_F(DemandWatchesTest, ABacklogStopsTheLinkAtOnce) {
  fill_consumer();
  publish_many(orders, 3);
  EXPECT_EQ(answer(), std::nullopt);
  publish(orders);
  EXPECT_EQ(answer(), false);
}

TEST_F(DemandWatchesTest, TheLinkStopsAtOnceIfAnotherLinkWouldGetItsMessages) {
  fill_consumer();
  EXPECT_EQ(answer(), std::nullopt);
  add_other_link();
  EXPECT_EQ(answer(), false);
}

TEST_F(DemandWatchesTest, TheLinkStopsBeforeALengthLimitIsReached) {
  machine.create(bills, Settings{.max_length = 2}, effects);
  fill_consumer(bills);
  EXPECT_EQ(answer(), std::nullopt);
  publish(bills);
  EXPECT_EQ(answer(), false);
}

TEST_F(DemandWatchesTest, AConsumerWhoseSessionIsLostIsNoDemand) {
  consume(session_a, 1, orders);
  answer();
  watch(true);
  EXPECT_EQ(answer(), std::nullopt);
  dispatcher.session_detached(session_a, now);
  EXPECT_EQ(answer(), false);
}

TEST_F(DemandWatchesTest, AWatchEndsWithItsSession) {
  watch(false);
  dispatcher.session_detached(session_b, now);
  consume(session_a, 1, orders);
  EXPECT_EQ(answer(), std::nullopt);
}

TEST_F(DemandWatchesTest, AnIdleWatchCausesNoWorkUntilItsDeadline) {
  watch(false, bills);
  EXPECT_EQ(answer(), std::nullopt);
  EXPECT_EQ(dispatcher.context().queues.find(bills), nullptr);
  pass(max_wait.count() - 1);
  EXPECT_FALSE(dispatcher.has_work());
  pass(1);
  EXPECT_EQ(answer(), false);
  EXPECT_EQ(dispatcher.demand().next_deadline(), std::nullopt);
}

TEST_F(DemandWatchesTest, AQueueThatLeavesTheGroupEndsItsWatches) {
  watch(false);
  EXPECT_EQ(answer(), std::nullopt);
  machine.remove(orders, CatalogIndex(9), effects);
  applied();
  EXPECT_EQ(answer(), false);
}

}  // namespace
}  // namespace warren::queue
