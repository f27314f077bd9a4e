// Writes archives for tests, as the recorder of a node does.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <utility>
#include <vector>

#include "broker/history/collection.h"

namespace warren::history {

inline constexpr Period midnight(20'000 * day);
inline constexpr GroupId first_group(1), second_group(2);

class Recording {
 public:
  // The cluster has two groups and the catalog index 100.
  Recording(std::uint32_t node, Period first, std::uint64_t incarnation = 1)
      : run_{NodeId(node), Incarnation(incarnation), 1, first} {
    set(key_of(Series::view), {100, 2});
  }

  const RunId& run() const { return run_; }
  void follow_reset() { follows_reset_ = true; }

  void add(Key key, std::initializer_list<std::uint64_t> changes) {
    changes_.add(key, std::span(changes.begin(), changes.size()));
  }
  void set(Key key, std::initializer_list<std::uint64_t> values) {
    Values now{}, change{};
    std::ranges::copy(values, now.begin());
    std::ranges::transform(now, gauges_[key], change.begin(), std::minus());
    gauges_[key] = now;
    changes_.add(key, change);
  }
  void lead(GroupId group, bool leads = true) {
    set(key_of(Series::leader, group.value), {leads ? 1u : 0u});
  }

  // Returns the record of the next sample. `step` above 1 leaves out points, as thinning does.
  Record sample(std::uint32_t step = 1) {
    const Period at = last_ ? last_.next(step) : run_.first;
    Record record{std::exchange(last_, at), {run_, 7, follows_reset_, at}};
    PerTrack<std::vector<Frame>> frames;
    changes_.flush(frames);
    for (std::size_t track = 0; track < frames.size(); ++track)
      record.part.tracks[track].append(Track::Point{at, Frame::sum(std::move(frames[track]))});
    return record;
  }
  void sample_into(Collection& collection, std::uint32_t count = 1) {
    for (; count > 0; --count)
      collection.add(sample());
  }

 private:
  RunId run_;
  bool follows_reset_ = false;
  Period last_;
  ChangeList changes_;
  std::map<Key, Values> gauges_;
};

}  // namespace warren::history
