#include "broker/base/lazy.h"

#include <gtest/gtest.h>

#include <set>

namespace warren {
namespace {

TEST(Lazy, ReadsAsTheDefaultBeforeAnEditAndAfterAReset) {
  Lazy<int> edited;
  Lazy<int> untouched;
  edited.edit() = 7;
  ++edited.edit();
  EXPECT_EQ(*edited, 8);
  EXPECT_EQ(*untouched, 0);
  edited.reset();
  EXPECT_EQ(&*edited, &*untouched);
}

TEST(Lazy, ErasesAKeyWithoutAllocating) {
  Lazy<std::set<int>> keys;
  const std::set<int>* shared_default = &*keys;
  EXPECT_FALSE(erase_key(keys, 1));
  EXPECT_EQ(&*keys, shared_default);
  keys.edit().insert(1);
  EXPECT_FALSE(erase_key(keys, 2));
  EXPECT_TRUE(erase_key(keys, 1));
  EXPECT_TRUE(keys->empty());
}

}  // namespace
}  // namespace warren
