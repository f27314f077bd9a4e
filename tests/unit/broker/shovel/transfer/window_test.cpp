#include "broker/shovel/transfer/window.h"

#include <gtest/gtest.h>

namespace warren::shovel {
namespace {

TEST(Window, NothingIsAckableBehindAnUnconfirmedMessage) {
  Window window;
  for (std::uint64_t number = 1; number <= 3; ++number)
    window.add({.tag = 10 + number, .body = Bytes::copy_of("ab")}, number);
  window.confirm(2, false, false);
  window.confirm(3, true, true);
  EXPECT_EQ(window.ackable(), 1u);
  EXPECT_EQ(window.bytes(), 2u);
  EXPECT_EQ(window.accepted_out_of_order(), std::vector<std::uint64_t>{13});
  EXPECT_EQ(window.release(1).tag, 11u);
  window.republish([](const Message& message) { return message.tag == 12 ? 4u : 0u; });
  window.confirm(3, true, true);
  EXPECT_EQ(window.ackable(), 0u);
  window.confirm(4, false, true);
  EXPECT_EQ(window.release(2).tag, 13u);
  EXPECT_EQ(window.unconfirmed() + window.refused() + window.size(), 0u);
}

TEST(Window, ARangeDoesNotConfirmEarlierMessages) {
  Window window;
  for (std::uint64_t number = 1; number <= 4; ++number)
    window.add({.tag = number}, number);
  window.confirm(3, true, true, 2);
  EXPECT_EQ(window.ackable(), 0u);
  EXPECT_EQ(window.accepted_out_of_order(), (std::vector<std::uint64_t>{2, 3}));
}

TEST(Window, ANackWithoutATokenKeepsTheEarlierOne) {
  Window window;
  window.add({.tag = 1}, 1);
  const auto token = std::make_shared<const std::string>("token");
  window.confirm(1, false, false, 0, token);
  for (std::uint64_t sequence = 2; sequence <= 3; ++sequence) {
    window.republish([&](const Message& message) {
      EXPECT_EQ(message.retry_token, token);
      return sequence;
    });
    EXPECT_EQ(window.unconfirmed(), 1u);
    window.confirm(sequence, false, false);
  }
}

}  // namespace
}  // namespace warren::shovel
