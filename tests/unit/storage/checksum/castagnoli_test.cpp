#include "storage/checksum/castagnoli.h"

#include <gtest/gtest.h>

namespace warren::storage {
namespace {

TEST(Castagnoli, GivesTheStandardCheckValueAlsoInSteps) {
  EXPECT_EQ(castagnoli_extend(0, "123456789", 9), 0xe3069283u);
  const std::uint32_t start = castagnoli_extend(0, "1234", 4);
  EXPECT_EQ(castagnoli_extend(castagnoli_extend(start, nullptr, 0), "56789", 5), 0xe3069283u);
}

}  // namespace
}  // namespace warren::storage
