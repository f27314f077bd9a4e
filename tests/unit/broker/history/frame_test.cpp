#include "broker/history/frame.h"

#include <gtest/gtest.h>

#include <map>

namespace warren::history {
namespace {

using FirstValues = std::map<std::uint64_t, std::int64_t>;

FirstValues found_in(const Frame& frame, const std::vector<Key>& keys) {
  FirstValues found;
  frame.find(keys, [&](std::size_t position, const Values& values) {
    found[keys[position].value] = static_cast<std::int64_t>(values[0]);
  });
  return found;
}

Change change_of(std::uint64_t key, std::int64_t by) {
  return {Key(key), {static_cast<std::uint64_t>(by)}};
}

TEST(Frame, ChangesOfOneKeyAreAddedAndVanishIfTheyCancel) {
  const Frame frame = Frame::of(
      {change_of(9, 5), change_of(0, -3), change_of(9, 1), change_of(4, 2), change_of(4, -2)});
  EXPECT_EQ(found_in(frame, {Key(0), Key(4), Key(9), Key(10)}), (FirstValues{{0, -3}, {9, 6}}));
}

TEST(Frame, FindsAnyKeyOfALargeFrame) {
  std::vector<Change> changes;
  for (std::int64_t i = 1; i <= 300; ++i)
    changes.push_back(change_of(static_cast<std::uint64_t>(i) * 3, i));
  const Frame frame = Frame::of(changes);
  for (std::uint64_t key = 0; key < 910; ++key) {
    FirstValues expected;
    for (const std::uint64_t one : {key, key + 99})
      if (one % 3 == 0 && one > 0 && one <= 900) expected[one] = static_cast<std::int64_t>(one / 3);
    ASSERT_EQ(found_in(frame, {Key(key), Key(key + 99)}), expected) << key;
  }
}

TEST(Frame, ASumLeavesOutTheKeysThatAreNoLongerNeeded) {
  std::vector<Frame> frames;
  for (std::uint64_t i = 1; i <= 5; ++i)
    frames.push_back(Frame::of({change_of(i, 1), change_of(3, 10)}));
  const Frame sum = Frame::sum(frames, [](Key key) { return key != Key(2); });
  EXPECT_EQ(found_in(sum, {Key(1), Key(2), Key(3), Key(5)}),
            (FirstValues{{1, 1}, {3, 51}, {5, 1}}));
}

TEST(Frame, MalformedBytesAreRefused) {
  using namespace std::string_view_literals;
  EXPECT_TRUE(Frame::decode("\x05\x01\x02\x01\x01\x02"));
  EXPECT_FALSE(Frame::decode("\x05\x03\x02")) << "a value is missing";
  EXPECT_FALSE(Frame::decode("\x05\x01\x02\x00\x01\x02"sv)) << "a key comes twice";
  EXPECT_FALSE(Frame::decode("\x05\x80\x20\x02")) << "there is no 13th value";
}

}  // namespace
}  // namespace warren::history
