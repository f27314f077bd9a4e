#include "storage/index_runs.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace warren::storage {
namespace {

constexpr std::uint64_t run_bits = 6;

IndexRuns runs_of(std::uint64_t bits) {
  IndexRuns runs;
  for (std::uint64_t bit = 0; bit < run_bits; ++bit)
    if ((bits >> bit & 1) != 0) add_run(runs, {raft::Index(bit), raft::Index(bit)});
  return runs;
}

TEST(IndexRuns, AgreeWithSetsOfBits) {
  for (std::uint64_t one = 0; one < 1u << run_bits; ++one)
    for (std::uint64_t other = 0; other < 1u << run_bits; ++other) {
      ASSERT_EQ(union_of(runs_of(one), runs_of(other)), runs_of(one | other));
      ASSERT_EQ(difference_of(runs_of(one), runs_of(other)), runs_of(one & ~other));
      ASSERT_EQ(intersection_of(runs_of(one), runs_of(other)), runs_of(one & other));
    }
}

TEST(IndexRuns, FindTheNextIndex) {
  const IndexRuns runs = runs_of(0b100110);
  EXPECT_EQ(runs.size(), 2u);
  EXPECT_EQ(first_above(runs, raft::Index(1)), raft::Index(2));
  EXPECT_EQ(first_above(runs, raft::Index(2)), raft::Index(5));
  EXPECT_EQ(first_above(runs, raft::Index(5)), std::nullopt);
}

}  // namespace
}  // namespace warren::storage
