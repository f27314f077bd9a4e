#include "broker/perf/bodies.h"

#include <gtest/gtest.h>

#include <cstring>
#include <set>

namespace warren::perf {
namespace {

TEST(Bodies, RandomOnesDifferUpToTheirLastBytesAndBetweenPublishers) {
  for (const std::size_t size : {7U, 16U, 1023U, 16384U}) {
    Bodies one(size, false);
    Bodies other(size, false);
    std::set<std::string> endings;
    for (int i = 0; i < 1000; ++i) {
      endings.emplace(one.next(1).view().substr(size - 7));
      endings.emplace(other.next(1).view().substr(size - 7));
    }
    EXPECT_EQ(endings.size(), 2000U) << size;
  }
}

TEST(Bodies, StartWithTheirTimestamp) {
  for (const bool is_json : {false, true}) {
    for (const std::size_t size : {8U, 16384U}) {
      Bodies bodies(size, is_json);
      for (const std::int64_t timestamp : {5, 5, 6}) {
        const Bytes& body = bodies.next(timestamp);
        ASSERT_EQ(body.size(), size);
        EXPECT_EQ(std::memcmp(body.data(), &timestamp, sizeof timestamp), 0);
      }
    }
  }
}

}  // namespace
}  // namespace warren::perf
