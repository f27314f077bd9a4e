// RecentRate: the rate of events in the last complete period of five seconds. It needs no timer, so
// an idle link costs nothing. A pure value: any thread.
#pragma once

#include <chrono>
#include <cstdint>

namespace warren::federation {

class RecentRate {
 public:
  static constexpr std::chrono::seconds period{5};

  // `now` is the time of a monotonic clock.
  void add(std::uint64_t events, std::chrono::nanoseconds now) {
    if (now / period != number_) {
      previous_ = count_before(now);
      current_ = 0;
      number_ = now / period;
    }
    current_ += events;
  }

  std::uint64_t per_minute(std::chrono::nanoseconds now) const {
    return count_before(now) * static_cast<std::uint64_t>(std::chrono::minutes(1) / period);
  }

 private:
  // The events of the period before the one that contains `now`.
  std::uint64_t count_before(std::chrono::nanoseconds now) const {
    const std::int64_t age = now / period - number_;
    return age == 0 ? previous_ : age == 1 ? current_ : 0;
  }

  std::int64_t number_ = 0;  // of the period that `current_` counts
  std::uint64_t current_ = 0, previous_ = 0;
};

}  // namespace warren::federation
