// Meter: a set of counters with their history. It needs no timer: a counter records its old value
// when it first changes in a 5 s period. A pure value with one owner.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "broker/base/ids.h"

namespace warren::metrics {

// Counted from the Unix epoch, so that the readings of several nodes add up.
using Period = Strong<struct PeriodTag, std::uint32_t>;
inline constexpr std::uint32_t period_s = 5;
inline constexpr std::uint64_t period_ms = std::uint64_t{period_s} * 1000;

constexpr Period period_at(std::uint64_t wall_ms) {
  return Period(static_cast<std::uint32_t>(wall_ms / period_ms));
}

// The times at which a meter is read: now, the start of the `latest` period, the start of the
// period before it, and `samples` sample times, newest first. If `latest` is not set, only now.
struct Moments {
  static constexpr std::size_t now = 0, rate_end = 1, rate_begin = 2, first_sample = 3;

  Period latest;
  std::uint32_t samples = 0;
  std::uint32_t step = 1;  // periods from one sample to the next

  std::size_t size() const { return latest ? first_sample + samples : 1; }
  // The period that begins at that moment. REQUIRES: now < moment < size().
  Period period(std::size_t moment) const;
};

// `Kind` is an enum whose last member is `count`.
template <typename Kind>
inline constexpr std::size_t kinds = std::to_underlying(Kind::count);

struct Samples;  // samples.h

// The node that answers a request adds these from the history. They are not sent with a row.
struct RecordedSamples {
  std::shared_ptr<const Samples> unsent;  // null: there are none

  RecordedSamples& operator+=(const RecordedSamples& other);
};

// The sum of one or more meters at the given Moments.
template <typename Kind>
struct Reading {
  std::vector<std::uint64_t> values;  // by moment, then kind; empty if nothing was ever counted
  RecordedSamples recorded = {};

  bool empty() const { return values.empty(); }
  std::uint64_t at(Kind kind, std::size_t moment = Moments::now) const {
    const std::size_t place = moment * kinds<Kind> + std::to_underlying(kind);
    return place < values.size() ? values[place] : 0;
  }
  Reading& operator+=(const Reading& other) {
    if (values.size() < other.values.size()) values.resize(other.values.size());
    for (std::size_t i = 0; i < other.values.size(); ++i)
      values[i] += other.values[i];
    if (other.recorded.unsent) recorded += other.recorded;
    return *this;
  }
};

// How long history is kept. Older history has a lower resolution.
enum class Keep : std::uint8_t { rate, minute, hour, day };
// Chooses the retention for a new meter from the number of existing ones, so that many meters still
// use little memory.
Keep keep_among(std::size_t meters);

// The history of a Meter, independent of its Kind.
class History {
 public:
  static constexpr std::size_t most_kinds = 16;

  explicit History(Keep keep) : keep_(keep) {}

  bool empty() const { return steps_.empty(); }
  void clear() { *this = History(keep_); }
  void before_change(std::size_t kind, std::uint64_t value, Period now) {
    if (now > period_ || (noted_ >> kind & 1u) == 0) note(kind, value, now);
  }
  void add_to(std::vector<std::uint64_t>& reading, std::span<const std::uint64_t> present,
              const Moments& moments) const;

 private:
  struct Step {
    std::uint64_t before;
    Period period;
    std::uint8_t kind;
  };
  void note(std::size_t kind, std::uint64_t value, Period now);
  void thin();

  std::vector<Step> steps_;  // the oldest first
  Period period_;            // the period of the last step
  std::uint16_t noted_ = 0;  // one bit for each kind that has a step in period_
  Keep keep_;
};

template <typename Kind>
class Meter {
  static_assert(kinds<Kind> <= History::most_kinds);

 public:
  explicit Meter(Keep keep) : past_(keep) {}

  std::uint64_t value(Kind kind) const { return values_[std::to_underlying(kind)]; }
  void add(Kind kind, Period now, std::uint64_t amount = 1) {
    std::uint64_t& value = values_[std::to_underlying(kind)];
    past_.before_change(std::to_underlying(kind), value, now);
    value += amount;
  }
  void set(Kind kind, Period now, std::uint64_t to) {
    if (to != value(kind)) add(kind, now, to - value(kind));
  }
  // Resets the values and their history.
  void clear() {
    past_.clear();
    values_ = {};
  }

  void add_to(Reading<Kind>& reading, const Moments& moments) const {
    if (!past_.empty()) past_.add_to(reading.values, values_, moments);
  }
  Reading<Kind> read(const Moments& moments) const {
    Reading<Kind> reading;
    add_to(reading, moments);
    return reading;
  }

 private:
  History past_;
  std::array<std::uint64_t, kinds<Kind>> values_{};
};

}  // namespace warren::metrics
