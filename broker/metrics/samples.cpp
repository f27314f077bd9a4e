#include "broker/metrics/samples.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

namespace warren::metrics {

bool Samples::is_zero(std::size_t time) const {
  for (std::size_t kind = 0; kind < width; ++kind)
    if (at(time, kind) != 0) return false;
  return true;
}

void Samples::begin_at_first_count() {
  for (std::size_t time = 0; time + 1 < times.size(); ++time) {
    if (!is_zero(time) || !is_zero(time + 1)) return;
    coverage[time] = Coverage::absent;
  }
}

Samples& Samples::operator+=(const Samples& other) {
  for (std::size_t time = 0; time < times.size(); ++time)
    coverage[time] = std::max(coverage[time], other.coverage[time]);
  if (other.values.empty()) return *this;
  values.resize(other.values.size());
  std::ranges::transform(values, other.values, values.begin(), std::plus());
  return *this;
}

RecordedSamples& RecordedSamples::operator+=(const RecordedSamples& other) {
  if (!unsent) {
    unsent = other.unsent;
  } else if (other.unsent) {
    auto sum = std::make_shared<Samples>(*unsent);
    *sum += *other.unsent;
    unsent = std::move(sum);
  }
  return *this;
}

std::vector<Period> sample_times(const Moments& moments) {
  std::vector<Period> times;
  for (std::size_t moment = moments.size(); moment > Moments::first_sample; --moment)
    times.push_back(moments.period(moment - 1));
  return times;
}

Samples recent_samples(std::span<const std::uint64_t> values, std::size_t width,
                       const Moments& moments, std::vector<Period> times, Period since) {
  const std::size_t count = times.size();
  Samples samples{std::move(times), std::vector(count, Coverage::unknown), width};
  if (!values.empty()) samples.values.resize(count * width);
  for (std::size_t moment = Moments::first_sample; moment < moments.size(); ++moment) {
    const Period period = moments.period(moment);
    const auto found = std::ranges::find(samples.times, period);
    if (period < since || period.next(recent_periods) < moments.latest) break;
    if (found == samples.times.end()) continue;
    const auto time = static_cast<std::size_t>(found - samples.times.begin());
    samples.coverage[time] = Coverage::known;
    if ((moment + 1) * width > values.size()) continue;
    std::ranges::copy(values.subspan(moment * width, width), &samples.values[time * width]);
  }
  return samples;
}

}  // namespace warren::metrics
