#include "broker/peers/growth_credit.h"

#include <gtest/gtest.h>

#include "broker/peers/snapshot_pace.h"

namespace warren::peers {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t piece_bytes = SnapshotPace::initial_rate / 100;  // 10 ms worth

TEST(GrowthCredit, GainsOnALogHoweverFastThatGrows) {
  for (const std::uint64_t growth : {0u, 10u << 20, 100u << 20, 1000u << 20}) {
    SnapshotPace pace;
    GrowthCredit credit;
    auto now = SnapshotPace::Time() + 1h;
    const auto begin = now;
    std::uint64_t sent = 0, grown = 0;
    for (; now - begin < 10s; sent += piece_bytes) {
      grown =
          growth * static_cast<std::uint64_t>((now - begin) / 1s);  // in steps, as snapshots come
      if (!credit.covers(piece_bytes, 12345 + grown)) now = pace.next(piece_bytes, true, now);
    }
    const std::uint64_t expected = 10 * SnapshotPace::initial_rate + 2 * grown;
    EXPECT_NEAR(static_cast<double>(sent), static_cast<double>(expected),
                0.2 * SnapshotPace::initial_rate);
  }
}

TEST(GrowthCredit, GrowthBeforeTheStreamGivesNoCredit) {
  EXPECT_FALSE(GrowthCredit().covers(piece_bytes, 1u << 30));
}

TEST(GrowthCredit, ABacklogThatRisesAndFallsCountsOnce) {
  GrowthCredit credit;
  int covered = 0;
  for (std::uint64_t step = 0; step < 100; ++step)
    covered += credit.covers(piece_bytes, step % 2 * 2 * piece_bytes) ? 1 : 0;
  EXPECT_EQ(covered, 4);
}

}  // namespace
}  // namespace warren::peers
