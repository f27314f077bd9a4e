#include "broker/shovel/frame_spool.h"

#include <gtest/gtest.h>

namespace warren::shovel {
namespace {

std::shared_ptr<Allowance> allowance_spooling_in(const std::string& directory) {
  return std::make_shared<Allowance>(std::make_shared<Budget>(Budget{0, directory}));
}

std::string spooled_payload(std::size_t number) {
  return std::string(number * 7919 % 20'000, static_cast<char>(number));
}

TEST(FrameSpool, KeepsTheOrderWhileItGrowsAndShrinks) {
  for (const std::string& directory : {testing::TempDir(), std::string()}) {
    const auto allowance = allowance_spooling_in(directory);
    FrameSpool spool(allowance);
    std::size_t pushed = 0, popped = 0;
    while (popped < 600) {
      for (int one = 0; one < 3 && pushed < 600; ++one)
        ASSERT_TRUE(spool.push({amqp::FrameType::header, {}, spooled_payload(pushed++)}));
      const amqp::Frame frame = spool.front().value();
      EXPECT_EQ(frame.type, amqp::FrameType::header);
      ASSERT_TRUE(frame.payload == spooled_payload(popped++)) << popped;
      spool.pop();
    }
    EXPECT_TRUE(spool.empty());
    EXPECT_FALSE(allowance->has_spooled());
  }
}

TEST(FrameSpool, SplitsALargeBodyFrame) {
  FrameSpool spool(allowance_spooling_in(testing::TempDir()));
  const std::string body(100'000, 'b');
  ASSERT_TRUE(spool.push({amqp::FrameType::body, {}, body}));
  std::string joined;
  for (; !spool.empty(); spool.pop()) {
    EXPECT_LE(spool.front()->payload.size(), 8192u);
    joined += spool.front()->payload;
  }
  EXPECT_TRUE(joined == body);
}

TEST(FrameSpool, AFileThatCannotBeCreatedIsAnError) {
  FrameSpool spool(allowance_spooling_in(testing::TempDir() + "/no-such-directory"));
  const Outcome<> pushed = spool.push({amqp::FrameType::body, {}, std::string(10'000, 'b')});
  ASSERT_FALSE(pushed);
  EXPECT_TRUE(pushed.error().starts_with("cannot create a temporary file in"));
}

}  // namespace
}  // namespace warren::shovel
