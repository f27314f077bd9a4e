#include "broker/migration/expiry_hold.h"

#include <gtest/gtest.h>

#include "broker/base/pattern.h"

namespace warren::migration {
namespace {

TEST(ExpiryHold, AFewNamesAreMatchedExactly) {
  const Pattern pattern = Pattern::compile(pattern_for({"a.b", "grüße|"})).value();
  EXPECT_TRUE(pattern.found_in("a.b") && pattern.found_in("grüße|"));
  EXPECT_FALSE(pattern.found_in("axb") || pattern.found_in("a.bc") || pattern.found_in("grüße"));
}

TEST(ExpiryHold, ManyNamesAreMatchedByTheirPrefixes) {
  std::set<std::string> names;
  for (int number = 0; number < 2000; ++number)
    names.insert(fmt::format("session-{}üüü{}", number % 50, number));
  const Pattern pattern = Pattern::compile(pattern_for(names)).value();
  for (const std::string& name : names)
    ASSERT_TRUE(pattern.found_in(name)) << name;
  EXPECT_FALSE(pattern.found_in("orders"));
}

}  // namespace
}  // namespace warren::migration
