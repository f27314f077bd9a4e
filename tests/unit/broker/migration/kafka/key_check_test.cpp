#include "broker/migration/kafka/key_check.h"

#include <gtest/gtest.h>

#include <cstddef>

namespace warren::migration {
namespace {

TEST(KeyCheck, AFullSetIsComparedAgainInSlicesThatCoverEachKeyOnce) {
  for (const std::size_t removed : {0u, 37u}) {
    const auto compare = [&](KeySlice slice) -> Outcome<std::size_t> {
      if (slice.contains(5) && slice.count < 8) return max_unmatched_keys;
      std::size_t count = 0;
      for (std::size_t hash = 0; hash < removed; ++hash)
        count += slice.contains(hash) ? 1 : 0;
      return count;
    };
    EXPECT_EQ(count_in_slices(compare), removed);
  }
}

}  // namespace
}  // namespace warren::migration
