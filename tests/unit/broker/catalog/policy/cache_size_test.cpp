#include "broker/catalog/policy/cache_size.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/level_6.h"
#include "tests/unit/broker/catalog/fixture.h"

namespace warren::catalog {
namespace {

class CacheSize : public CatalogTest {
 protected:
  static Argument size(const char* keys) { return {"x-cache-size", "long", keys}; }
  DeclareQueue deduplicating(Arguments others = {}) {
    DeclareQueue command = queue("q");
    command.arguments = std::move(others);
    command.arguments.push_back({"x-message-deduplication", "bool", "true"});
    command.arguments_octets = "fields";
    return command;
  }
  bool is_accepted(Arguments others) {
    return !give(deduplicating(std::move(others))).outcome.error;
  }
  QueueInfo stored() { return *catalog_.snapshot()->queue("/", "q"); }
  bool keys_end() { return keys_end_with_messages(stored(), catalog_.snapshot()->level()); }
};

TEST_F(CacheSize, AnExistingQueueKeepsItsKeysAndMayBeRedeclaredWithTheirNumber) {
  ok(deduplicating());
  EXPECT_FALSE(keys_end());
  EXPECT_FALSE(is_accepted({size("10000")})) << "an earlier release refuses it";
  ok(RaiseLevel{level_6});
  EXPECT_FALSE(keys_end());
  EXPECT_EQ(integer_argument(stored().arguments, "x-cache-size"), 10'000);
  EXPECT_EQ(stored().arguments_octets, std::string("fields\014x-cache-sizeI\0\0\x27\x10", 24));
  EXPECT_TRUE(is_accepted({}));
  EXPECT_TRUE(is_accepted({size("10000")}));
  EXPECT_FALSE(is_accepted({size("9999")}));
}

TEST_F(CacheSize, InANewQueueAKeyEndsWithItsMessage) {
  ok(RaiseLevel{level_6});
  ok(deduplicating());
  ok(RaiseLevel{level_6});
  EXPECT_TRUE(keys_end());
  EXPECT_FALSE(is_accepted({size("10000")})) << "the client would expect a window";
}

TEST_F(CacheSize, ATimeLimitAloneAsksForAWindow) {
  ok(RaiseLevel{level_6});
  const Argument ttl{"x-cache-ttl", "long", "5000"};
  ok(deduplicating({ttl}));
  EXPECT_FALSE(keys_end());
  EXPECT_TRUE(is_accepted({ttl, size("10000")}));
}

}  // namespace
}  // namespace warren::catalog
