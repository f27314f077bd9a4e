#include "broker/queue_group/session/publisher_mix.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace warren::queue_group {
namespace {

class PublisherMixTest : public testing::Test {
 protected:
  queue::Publish message(std::uint64_t channel, std::size_t bytes) const {
    queue::Publish publish;
    publish.origin.channel = channel;
    publish.content.body = std::string_view(bodies).substr(0, bytes);
    return publish;
  }
  void turn(const queue::ClientCommand& command, std::size_t count = 1) {
    mix.on_submit(std::vector(count, command), now);
  }
  void flood() { turn(message(1, 16u << 10), 16); }
  bool is_mixed() const { return mix.has_light_beside_flood(now); }

  const std::string bodies = std::string(64u << 10, 'x');
  PublisherMix mix;
  BootTime now = Milliseconds(5000);
};

TEST_F(PublisherMixTest, LightChannelIsRememberedForASecond) {
  flood();
  EXPECT_FALSE(is_mixed());
  turn(message(2, 1024));
  now += Milliseconds(999);
  flood();
  EXPECT_TRUE(is_mixed());
  now += Milliseconds(1);
  EXPECT_FALSE(is_mixed());
}

TEST_F(PublisherMixTest, SmallTurnsOfFloodsAreNotLight) {
  flood();
  turn(message(2, 16), 64);
  turn(message(1, 16));
  turn(message(2, 16));
  EXPECT_FALSE(is_mixed());
}

TEST_F(PublisherMixTest, FormerFloodBecomesLight) {
  turn(message(2, 64u << 10));
  now += Milliseconds(2000);
  flood();
  turn(message(2, 16));
  EXPECT_TRUE(is_mixed());
}

TEST_F(PublisherMixTest, OccasionalLargeMessageDoesNotSlowDownManyLightChannels) {
  for (int round = 0; round < 10; ++round, now += Milliseconds(500)) {
    turn(message(1, 40u << 10));
    for (std::uint64_t channel = 2; channel < 100; ++channel)
      turn(message(channel, 16u << 10));
    EXPECT_FALSE(is_mixed());
  }
}

TEST_F(PublisherMixTest, UploadedPartsCountAsTheirMessage) {
  queue::Publish last_part = message(1, 16);
  last_part.upload_octets = 2u << 20;
  turn(last_part);
  turn(message(2, 16));
  EXPECT_TRUE(is_mixed());
}

TEST_F(PublisherMixTest, SettlesAndDeadLettersAreNotLightPublishes) {
  flood();
  turn(queue::Settle{});
  queue::Publish dead = message(2, 16);
  dead.content.dead_letter = true;
  turn(dead);
  EXPECT_FALSE(is_mixed());
}

TEST_F(PublisherMixTest, TurnWithSeveralChannelsCountsForTheFirst) {
  mix.on_submit(std::vector<queue::ClientCommand>{message(2, 16), message(1, 64u << 10)}, now);
  turn(message(2, 16));
  EXPECT_FALSE(is_mixed());
}

}  // namespace
}  // namespace warren::queue_group
