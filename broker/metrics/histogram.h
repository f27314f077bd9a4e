// Histogram: counts values in buckets with inclusive upper bounds, and sums them. A pure value with
// one owner; add() does not allocate.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <vector>

namespace warren::metrics {

// The range runs from a fast disk's sync time to the time at which clients give up.
inline constexpr auto duration_bounds_ns = std::to_array<std::uint64_t>(
    {100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000, 25'000'000, 50'000'000,
     100'000'000, 250'000'000, 500'000'000, 1'000'000'000, 2'500'000'000, 10'000'000'000});

class Histogram {
 public:
  // `bounds` must be ascending, and must outlive the histogram.
  explicit Histogram(std::span<const std::uint64_t> bounds = duration_bounds_ns)
      : bounds_(bounds), counts_(bounds.size() + 1) {}

  void add(std::uint64_t value, std::uint64_t times = 1) {
    counts_[std::ranges::lower_bound(bounds_, value) - bounds_.begin()] += times;
    count_ += times;
    sum_ += value * times;
  }
  // REQUIRES: the same bounds.
  void merge(const Histogram& other) {
    for (std::size_t i = 0; i < counts_.size(); ++i)
      counts_[i] += other.counts_[i];
    count_ += other.count_;
    sum_ += other.sum_;
  }

  std::span<const std::uint64_t> bounds() const { return bounds_; }
  // Each count covers the values above the previous bound, up to its own. The last one covers the
  // values above all bounds.
  std::span<const std::uint64_t> counts() const { return counts_; }
  std::uint64_t count() const { return count_; }
  std::uint64_t sum() const { return sum_; }

 private:
  std::span<const std::uint64_t> bounds_;
  std::vector<std::uint64_t> counts_;
  std::uint64_t count_ = 0, sum_ = 0;
};

}  // namespace warren::metrics
