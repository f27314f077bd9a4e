#include "broker/queue/dispatch/prefetch_limit.h"

#include <gtest/gtest.h>

#include "broker/queue/dispatch/consumers.h"

namespace warren::queue {
namespace {

TEST(Credit, OfAPrefetchIsCountedInMessages) {
  DispatcherConfig config;
  ConsumerState state;
  state.consumer.prefetch = 2;
  state.outstanding = 1;
  EXPECT_TRUE(has_credit(state, config));
  state.outstanding = 2;
  EXPECT_FALSE(has_credit(state, config));
}

TEST(Credit, WithoutPrefetchIsBoundedByWhatIsOnItsWay) {
  DispatcherConfig config;
  ConsumerState state;
  state.outstanding = 1'000'000, state.octets = config.window_octets - 1;
  EXPECT_TRUE(has_credit(state, config));
  state.octets += 1;
  EXPECT_FALSE(has_credit(state, config));
  state.consumer.prefetch = 65535;
  EXPECT_FALSE(has_credit(state, config));
}

TEST(Credit, ShrinksUnderPressure) {
  DispatcherConfig config;
  ConsumerState state;
  state.pressure = 1, state.octets = config.tight_window_octets - 1;
  EXPECT_TRUE(has_credit(state, config));
  state.octets += 1;
  EXPECT_FALSE(has_credit(state, config));
  state.pressure = 2, state.octets = 1;
  EXPECT_FALSE(has_credit(state, config));
  state.octets = 0;
  EXPECT_TRUE(has_credit(state, config));
}

TEST(Credit, OfNoAckIgnoresPrefetchAndIsBoundedByMessagesAndBytes) {
  DispatcherConfig config;
  ConsumerState state;
  state.consumer.no_ack = true, state.consumer.prefetch = 1;
  state.outstanding = config.no_ack_messages - 1;
  EXPECT_TRUE(has_credit(state, config));
  state.octets = config.window_octets;
  EXPECT_FALSE(has_credit(state, config));
  state.octets = 0, state.outstanding = config.no_ack_messages;
  EXPECT_FALSE(has_credit(state, config));
}

TEST(Credit, IsNoneWhileTheStreamIsDown) {
  ConsumerState state;
  state.attached = false;
  EXPECT_FALSE(has_credit(state, {}));
}

TEST(SessionFlow, PressureRisesAtItsBoundsAndFallsLater) {
  DispatcherConfig config;
  config.session_octets = 100;
  SessionFlow flow;
  auto after = [&](std::uint64_t bytes) {
    flow.bytes = bytes;
    return static_cast<int>(flow.pressure = wanted_pressure(flow, config));
  };
  EXPECT_EQ(after(99), 0);
  EXPECT_EQ(after(100), 1);
  EXPECT_EQ(after(80), 1);
  EXPECT_EQ(after(74), 0);
  EXPECT_EQ(after(199), 1);
  EXPECT_EQ(after(200), 2);
  EXPECT_EQ(after(160), 2);
  EXPECT_EQ(after(149), 1);
  EXPECT_EQ(after(10), 0);
}

}  // namespace
}  // namespace warren::queue
