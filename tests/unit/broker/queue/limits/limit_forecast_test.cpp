#include "broker/queue/limits/limit_forecast.h"

#include "broker/queue/filling.h"
#include "tests/unit/broker/queue/limits/limits_fixture.h"

namespace warren::queue {
namespace {

class Forecasts : public LimitsTest {
 protected:
  LimitForecaster forecaster(const Settings& settings) {
    return {world.dispatcher.context(), orders, NewLimits::of(settings), world.now};
  }
  // Takes small steps, so that each test also resumes.
  LimitForecast forecast(const Settings& settings) {
    LimitForecaster steps = forecaster(settings);
    for (std::size_t budget = 2; !steps.advance(world.dispatcher.context(), budget);)
      budget = 2;
    return steps.forecast();
  }
  // Returns how many messages the change removes.
  std::uint64_t configure(const Settings& settings) {
    const std::size_t before = ready().size();
    world.begin_entry();
    world.machine.configure(orders, settings, world.effects);
    world.applied();
    world.pass(0);
    world.run();
    return before - ready().size();
  }
  void expect_removed(const Settings& settings, std::uint64_t count) {
    EXPECT_EQ(forecast(settings).removed, count);
    EXPECT_EQ(configure(settings), count);
  }
};

TEST_F(Forecasts, MatchWhatTheLeaderDropsForManyQueuesAndLimits) {
  std::uint64_t seed = 1, total = 0;
  const auto draw = [&](std::uint64_t below) {
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (seed >> 33) % below;
  };
  Settings plain;
  plain.max_priority = 2;
  start(plain);
  for (int round = 0; round < 40; ++round) {
    for (std::uint64_t left = draw(12); left > 0; --left)
      world.publish(orders, static_cast<std::uint32_t>(draw(100)),
                    draw(3) == 0 ? std::optional<std::uint64_t>(5) : std::nullopt,
                    static_cast<std::uint8_t>(draw(3)));
    if (draw(4) == 0) world.get(session_a, orders);
    world.run();
    world.pass(10);
    world.run();
    Settings wanted = plain;
    if (draw(2) == 0) wanted.max_length = draw(10);
    if (draw(2) == 0) wanted.max_octets = draw(500);
    if (draw(5) == 0) wanted.overflow = Overflow::reject_publish;
    const LimitForecast expected = forecast(wanted);
    EXPECT_FALSE(expected.is_estimate || expected.is_upper_bound);
    ASSERT_EQ(configure(wanted), expected.removed) << "round " << round;
    total += expected.removed;
    configure(plain);
  }
  EXPECT_GT(total, 50u);
}

TEST_F(Forecasts, ANewMessageTtlLeavesExistingMessagesAlone) {
  start({});
  world.publish_many(orders, 3);
  world.pass(60'000);
  expect_removed(ttl(1), 0);
}

TEST_F(Forecasts, TheEndOfFillingDropsExpiredMessages) {
  Settings filling = ttl(5);
  begin_filling(filling);
  start(filling);
  world.publish_many(orders, 3);
  world.pass(10);
  expect_removed(filling, 0);
  expect_removed(ttl(5), 3);
}

TEST_F(Forecasts, ConsumersMakeItAnEstimate) {
  start({});
  world.consume(session_a, 1, orders, 2);
  world.publish_many(orders, 6);
  world.run();
  EXPECT_TRUE(forecast(max_length(1)).is_estimate);
  expect_removed(max_length(1), 3);
}

TEST_F(Forecasts, AnUnfinishedOneIsEstimatedFromTheAverageSize) {
  start({});
  world.publish_many(orders, 10);
  Settings wanted;
  wanted.max_octets = 350;
  const LimitForecast estimate = forecaster(wanted).forecast();
  EXPECT_TRUE(estimate.is_estimate);
  EXPECT_EQ(estimate.removed, 7u);
}

TEST_F(Forecasts, AShorterExpiryCountsFromTheLastUse) {
  start({});
  Settings wanted;
  wanted.expires_ms = 60'000;
  world.pass(100'000);
  EXPECT_EQ(forecast(wanted).expires_in_ms, 60'000u);
  configure(wanted);
  EXPECT_EQ(forecast(wanted).expires_in_ms, no_limit);
  world.now += Milliseconds(20'000);
  wanted.expires_ms = 30'000;
  EXPECT_EQ(forecast(wanted).expires_in_ms, 10'000u);
  configure(wanted);
  world.pass(9'999);
  EXPECT_TRUE(world.run().expired.empty());
  world.pass(1);
  EXPECT_EQ(world.run().expired, std::vector{orders});
}

TEST_F(Forecasts, AStreamDropsOldMessagesAtOnceAndExcessBytesOnThePublish) {
  Settings stream;
  stream.stream.emplace();
  start(stream);
  world.machine.enable_stream_timers();
  world.publish_many(orders, 3);
  world.pass(20'000);
  world.publish_many(orders, 4);
  stream.stream->max_age_ms = 10'000;
  expect_removed(stream, 3);
  stream.stream->max_octets = 250;
  EXPECT_EQ(forecast(stream).removed_on_publish, 2u);
  expect_removed(stream, 0);
  world.publish(orders, 1);
  EXPECT_EQ(ready().size(), 3u);
}

}  // namespace
}  // namespace warren::queue
