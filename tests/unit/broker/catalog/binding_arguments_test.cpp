#include "broker/catalog/binding_arguments.h"

#include <gtest/gtest.h>

namespace warren::catalog {
namespace {

TEST(PackedBindingArguments, KeepOrderAndDuplicates) {
  const Arguments ascending{{"a", "long", "1"}, {"b", "long", "2"}, {"b", "long", "3"}};
  const Arguments descending(ascending.rbegin(), ascending.rend());
  const BindingArguments up(ascending, "up"), down(descending, "down");
  EXPECT_EQ(up.parsed(), ascending);
  EXPECT_EQ(down.parsed(), descending);
  EXPECT_EQ(up.identity(), down.identity());
  EXPECT_EQ(down.encoded(), "down");
  EXPECT_EQ(up.find("b").value_or(""), "2");
  EXPECT_EQ(down.find("b").value_or(""), "3");
  EXPECT_FALSE(up.find("long").has_value());
}

TEST(PackedBindingArguments, CopyOutlivesTheOriginal) {
  BindingArguments original(Arguments(), "table"), copy;
  copy = original;
  original = BindingArguments();
  EXPECT_EQ(copy.encoded(), "table");
  EXPECT_TRUE(copy.parsed().empty());
  EXPECT_TRUE(original.parsed().empty());
  EXPECT_TRUE(original.identity().empty());
}

}  // namespace
}  // namespace warren::catalog
