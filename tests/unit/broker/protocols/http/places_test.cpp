#include "broker/protocols/http/places.h"

#include <gtest/gtest.h>

#include <vector>

namespace warren::http {
namespace {

class PlacesTest : public ::testing::Test {
 protected:
  std::optional<Places::Number> come(int who) {
    return places.take([this, who] { closed.push_back(who); });
  }
  Places places{2};
  std::vector<int> closed;
};

TEST_F(PlacesTest, TheNextGetsThatOfTheLongestIdle) {
  const auto first = come(1);
  come(2);
  places.asked(*first);
  places.answered(*first);
  EXPECT_TRUE(come(3));
  EXPECT_EQ(closed, std::vector{2});
  EXPECT_TRUE(come(4));
  EXPECT_EQ(closed, (std::vector{2, 1}));
}

TEST_F(PlacesTest, WhoIsBeingAnsweredKeepsIts) {
  const auto first = come(1), second = come(2);
  places.asked(*first);
  places.asked(*second);
  EXPECT_FALSE(come(3));
  places.answered(*second);
  EXPECT_TRUE(come(3));
  EXPECT_EQ(closed, std::vector{2});
}

TEST_F(PlacesTest, OfThoseThatLeftAreFree) {
  const auto first = come(1);
  come(2);
  places.leave(*first);
  places.answered(*first);
  EXPECT_TRUE(come(3));
  EXPECT_TRUE(closed.empty());
}

}  // namespace
}  // namespace warren::http
