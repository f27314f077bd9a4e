#include "broker/peers/write_queue.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace warren::cluster {
namespace {

class WriteQueueTest : public testing::Test {
 protected:
  proto::SessionFrames frames(std::uint64_t number, std::size_t size = 0, bool any_order = false) {
    proto::SessionFrames message;
    proto::SessionFrame& frame = *message.add_frames();
    frame.set_number(number);
    frame.set_payload(std::string(size, 'x'));
    frame.set_any_order(any_order);
    return message;
  }
  bool push(proto::SessionFrames message) {
    return queue.push(
        std::move(message), [this](const auto* next) { start(*next); }, [this] { ++ended; });
  }
  void write_all() {
    while (std::exchange(writing, false))
      queue.written(true, [this](const auto* next) { start(*next); });
  }
  void start(const proto::SessionFrames& message) {
    writing = true;
    auto& numbers = written.emplace_back();
    for (const proto::SessionFrame& frame : message.frames())
      numbers.push_back(frame.number());
  }

  WriteQueue<proto::SessionFrames> queue;
  std::vector<std::vector<std::uint64_t>> written;
  bool writing = false;
  int ended = 0;
};

constexpr std::size_t large = WriteQueue<proto::SessionFrames>::gather_bytes;

TEST_F(WriteQueueTest, GathersWhatComesBehindAWrite) {
  for (std::uint64_t i = 1; i <= 4; ++i)
    push(frames(i));
  push(frames(5, large));
  push(frames(6));
  write_all();
  EXPECT_EQ(written, (std::vector<std::vector<std::uint64_t>>{{1}, {2, 3, 4}, {5}, {6}}));
}

TEST_F(WriteQueueTest, WhatMayComeInAnyOrderIsOvertakenButNotForEver) {
  for (std::uint64_t i = 1; i <= 3; ++i)
    push(frames(i, 10, true));
  push(frames(4));
  push(frames(5));
  write_all();
  EXPECT_EQ(written, (std::vector<std::vector<std::uint64_t>>{{1}, {4, 5}, {2}, {3}}));

  written.clear();
  push(frames(6));
  push(frames(7, 10, true));
  for (std::uint64_t i = 0; i < 40; ++i)
    push(frames(100 + i, large));
  write_all();
  ASSERT_EQ(written.size(), 42u);
  EXPECT_EQ(written[17], std::vector<std::uint64_t>{7});
}

TEST_F(WriteQueueTest, EndsAStreamThatIsNotRead) {
  constexpr std::size_t most = WriteQueue<proto::SessionFrames>::max_pending_bytes;
  EXPECT_TRUE(push(frames(1, most)));
  EXPECT_FALSE(push(frames(2)));
  EXPECT_FALSE(push(frames(3)));
  EXPECT_EQ(ended, 1);
  write_all();
  EXPECT_EQ(written.size(), 1u) << "nothing follows a gap";
}

}  // namespace
}  // namespace warren::cluster
