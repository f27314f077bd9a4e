#include "storage/disk/copy_steps.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace warren::storage {
namespace {

class CopySteps : public testing::Test {
 protected:
  // Ten files with the numbers 10 to 100, each with 40 live bytes.
  CopySteps() {
    for (std::uint64_t number = 10; number <= 100; number += 10)
      use.files.push_back({100, 60, number});
    use.key_bytes = 50;
  }
  CopyStep step(CopyProgress progress, bool trims_all = false) const {
    return next_copy_step(plan, use, tables, progress, trims_all).value();
  }

  using Ranges = std::vector<KeyRange>;
  SpacePlanConfig plan{.step_bytes = 100, .step_key_bytes = 20};
  SpaceUse use;
  std::vector<KeyTable> tables{{"g", "h", 10, 20}, {"a", "b", 10, 10}, {"c", "d", 10, 20},
                               {"e", "f", 10, 90}, {"i", "j", 10, 0},  {"a", "z", 1, 100, true}};
};

TEST_F(CopySteps, AStepMovesABoundedNumberOfBytes) {
  EXPECT_EQ(step({0, 50}).files, 2u);
  EXPECT_EQ(step({0, 50}).last_file, 20u);
  EXPECT_EQ(step({40, 50}).files, 5u) << "earlier files that still exist are counted";
  EXPECT_EQ(step({40, 50}).last_file, 50u);
  EXPECT_FALSE(next_copy_step(plan, use, tables, {50, 55}, false));
}

TEST_F(CopySteps, AFileAboveTheBoundIsAStepOfItsOwn) {
  plan.step_bytes = 1;
  EXPECT_EQ(step({0, 50}).files, 1u);
}

TEST_F(CopySteps, OnlyTablesThatReferToItsFilesAreCompacted) {
  EXPECT_EQ(step({0, 50}).ranges, (Ranges{{"a", "d"}, {"g", "h"}}));
}

TEST_F(CopySteps, OnlyTheLastStepTrimsTheOtherTables) {
  EXPECT_EQ(step({0, 50}, true).ranges, step({0, 50}).ranges);
  EXPECT_EQ(step({0, 20}, true).ranges, (Ranges{{"a", "d"}, {"e", "h"}, {"i", "j"}}));
}

TEST_F(CopySteps, FewKeysAreCompactedAtOnce) {
  use.key_bytes = 20;
  EXPECT_EQ(step({0, 50}).ranges, Ranges(1));
}

}  // namespace
}  // namespace warren::storage
