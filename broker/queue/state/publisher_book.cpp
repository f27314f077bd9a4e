#include "broker/queue/state/publisher_book.h"

#include <algorithm>
#include <iterator>

#include "broker/queue/backup/time_shift.h"

namespace warren::queue {

namespace {

constexpr std::uint64_t beyond_all = std::uint64_t{1} << 63;

}  // namespace

bool PublisherBook::Refused::contains(std::uint64_t number) const {
  const auto at = std::ranges::lower_bound(runs_, number, {}, &Run::last);
  return at != runs_.end() && at->first <= number;
}

void PublisherBook::Refused::add(std::uint64_t number) {
  const auto at = std::ranges::lower_bound(runs_, number, {}, &Run::last);
  if (at != runs_.end() && at->first <= number) return;
  const bool ends = at != runs_.begin() && std::prev(at)->last + 1 == number;
  const bool begins = at != runs_.end() && at->first == number + 1;
  if (ends && begins) {
    std::prev(at)->last = at->last;
    runs_.erase(at);
  } else if (ends) {
    std::prev(at)->last = number;
  } else if (begins) {
    at->first = number;
  } else {
    runs_.insert(at, {number, number});
    bound();
  }
}

void PublisherBook::Refused::erase(std::uint64_t number) {
  const auto at = std::ranges::lower_bound(runs_, number, {}, &Run::last);
  if (at == runs_.end() || at->first > number) return;
  if (at->first == at->last) {
    runs_.erase(at);
  } else if (at->first == number) {
    ++at->first;
  } else if (at->last == number) {
    --at->last;
  } else {
    const Run before{at->first, number - 1};
    at->first = number + 1;
    runs_.insert(at, before);
    bound();
  }
}

void PublisherBook::Refused::bound() {
  if (runs_.size() <= most_runs) return;
  runs_[1].first = runs_[0].first;
  runs_.erase(runs_.begin());
}

bool PublisherBook::Refused::decode(ByteReader& in) {
  const std::uint64_t count = in.varint();
  std::uint64_t number = 0;
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const std::uint64_t gap = in.varint(), more = in.varint();
    if ((i > 0 && gap < 2) || gap >= beyond_all - number || more >= beyond_all - number - gap)
      return false;
    runs_.push_back({number + gap, number + gap + more});
    number += gap + more;
  }
  return in.ok() && count <= most_runs;
}

void PublisherBook::forget_first() {
  index_.erase(publishers_.front().name);
  publishers_.pop_front();
}

void PublisherBook::forget(Stamp now) {
  while (!publishers_.empty() && publishers_.front().heard.next(known_ms) <= now)
    forget_first();
}

bool PublisherBook::has_had(const PublisherSequence& given, Stamp now) {
  forget(now);
  return knows(given, now);
}

bool PublisherBook::knows(const PublisherSequence& given, Stamp now) const {
  const auto known = index_.find(given.publisher);
  return known != index_.end() && known->second->heard.next(known_ms) > now &&
         known->second->has_had(given.sequence);
}

PublisherBook::Publisher& PublisherBook::hear(std::string_view name, Stamp now) {
  forget(now);
  if (const auto known = index_.find(name); known != index_.end()) {
    publishers_.splice(publishers_.end(), publishers_, known->second);
  } else {
    if (publishers_.size() == most_publishers) forget_first();
    publishers_.emplace_back().name = name;
    index_.emplace(publishers_.back().name, std::prev(publishers_.end()));
  }
  publishers_.back().heard = now;
  return publishers_.back();
}

void PublisherBook::take(const PublisherSequence& given, Stamp now) {
  Publisher& publisher = hear(given.publisher, now);
  publisher.refused.erase(given.sequence);
  publisher.next = std::max(publisher.next, given.sequence + 1);
}

void PublisherBook::refuse(const PublisherSequence& given, Stamp now) {
  Publisher& publisher = hear(given.publisher, now);
  if (!publisher.has_had(given.sequence)) publisher.refused.add(given.sequence);
}

std::size_t PublisherBook::memory_octets() const {
  std::size_t total = index_.bucket_count() * 25;
  for (const Publisher& publisher : publishers_)
    total += sizeof(Publisher) + 32 + publisher.name.size() +
             publisher.refused.runs().capacity() * sizeof(Run);
  return total;
}

void PublisherBook::encode(ByteWriter& out) const {
  encode_range(publishers_.begin(), publishers_.end(), out);
}

std::optional<Stamp> PublisherBook::encode_slice(Stamp from, std::size_t limit,
                                                 ByteWriter& out) const {
  const Position first = std::ranges::lower_bound(publishers_, from, {}, &Publisher::heard);
  if (first == publishers_.end()) return std::nullopt;
  Position end = std::next(first);
  for (std::size_t count = 1;
       end != publishers_.end() && (count < limit || end->heard == std::prev(end)->heard); ++count)
    ++end;
  encode_range(first, end, out);
  return end != publishers_.end() ? std::optional(end->heard) : std::nullopt;
}

void PublisherBook::merge(const PublisherBook& saved, const TimeShift& shift) {
  forget(shift.now);
  for (const Publisher& publisher : saved.publishers_) {
    Stamp heard = std::min(shift(publisher.heard), shift.now);
    if (heard.next(known_ms) <= shift.now || publishers_.size() == most_publishers ||
        index_.contains(publisher.name))
      continue;
    if (!publishers_.empty()) heard = std::max(heard, publishers_.back().heard);
    publishers_.emplace_back(publisher).heard = heard;
    index_.emplace(publishers_.back().name, std::prev(publishers_.end()));
  }
}

// How many, then each: its name, how much later than the one before it was heard of, its next
// number, and the runs of refused ones, each by its distance from the last of the one before and by
// how many follow its first.
void PublisherBook::encode_range(Position first, Position end, ByteWriter& out) {
  out.varint(static_cast<std::uint64_t>(std::distance(first, end)));
  Stamp before;
  for (; first != end; ++first) {
    const Publisher& publisher = *first;
    out.string(publisher.name);
    out.varint(publisher.heard.value - before.value);
    out.varint(publisher.next);
    out.varint(publisher.refused.runs().size());
    std::uint64_t number = 0;
    for (const Run& run : publisher.refused.runs()) {
      out.varint(run.first - number);
      out.varint(run.last - run.first);
      number = run.last;
    }
    before = publisher.heard;
  }
}

bool PublisherBook::decode(ByteReader& in) {
  const std::uint64_t count = in.varint();
  Stamp heard;
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    Publisher& publisher = publishers_.emplace_back();
    publisher.name = in.string();
    heard.value += in.varint();
    publisher.heard = heard;
    publisher.next = in.varint();
    if (!PublisherSequence{publisher.name, 0}.is_valid() || publisher.next > beyond_all ||
        !publisher.refused.decode(in) ||
        !index_.emplace(publisher.name, std::prev(publishers_.end())).second)
      return false;
  }
  return in.ok() && count <= most_publishers;
}

}  // namespace warren::queue
