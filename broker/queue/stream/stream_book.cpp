#include "broker/queue/stream/stream_book.h"

#include <algorithm>
#include <utility>

namespace warren::queue {

void StreamBook::note(Ordinal ordinal, Stamp stamp) {
  if (runs_.empty() || stamp.value >= runs_.back().began.value + run_ms)
    runs_.push_back({ordinal, stamp});
}

Stamp StreamBook::time_of(Ordinal ordinal) const {
  const auto later = std::ranges::upper_bound(runs_, ordinal, {}, &Run::first);
  return later == runs_.begin() ? Stamp() : std::prev(later)->began;
}

std::optional<Ordinal> StreamBook::since(Stamp stamp) const {
  const auto later = std::ranges::upper_bound(runs_, stamp, {}, &Run::began);
  const bool within =
      later != runs_.begin() && std::prev(later)->began.value + run_ms > stamp.value;
  if (within) return std::prev(later)->first;
  return later == runs_.end() ? std::nullopt : std::optional(later->first);
}

std::optional<Ordinal> StreamBook::before(Stamp stamp) const {
  std::optional<Ordinal> end;
  for (std::size_t i = 0; i + 1 < runs_.size(); ++i) {
    if (runs_[i].began.value + run_ms > stamp.value) break;
    end = runs_[i + 1].first;
  }
  return end;
}

void StreamBook::trim(Ordinal first) {
  first_ = std::max(first_, first);
  trim_times(first);
}

void StreamBook::trim_times(Ordinal first) {
  while (runs_.size() > 1 && runs_[1].first <= first)
    runs_.pop_front();
}

// Of a stream that is compacted, seconds of which nothing is left must not add up. They go once
// there are more of them than messages: that costs little for each that came.
void StreamBook::note_gap(const MessageList& messages) {
  constexpr std::size_t few = 64;
  ++gaps_;
  if (runs_.size() <= 2 * messages.size() + few) return;
  std::deque<Run> kept;
  std::size_t at = 0;
  messages.for_each(Ordinal(0), [&](const Message& message) {
    while (at + 1 < runs_.size() && runs_[at + 1].first <= message.ordinal)
      ++at;
    if (kept.empty() || kept.back().first != runs_[at].first) kept.push_back(runs_[at]);
    return true;
  });
  runs_ = std::move(kept);
}

StreamBook::Reader& StreamBook::hear_of(std::string_view tag) {
  auto reader = readers_.find(tag);
  if (reader == readers_.end()) {
    if (readers_.size() == most_readers)
      readers_.erase(std::ranges::min_element(readers_, {},
                                              [](const auto& known) { return known.second.turn; }));
    reader = readers_.emplace(tag, Reader()).first;
  }
  reader->second.turn = ++turn_;
  return reader->second;
}

bool StreamBook::admit(std::string_view tag, OffsetKind kind) {
  if (kind == OffsetKind::below_level_6) return true;
  const bool is_automatic = kind == OffsetKind::automatic;
  if (const auto known = readers_.find(tag); known != readers_.end()) {
    known->second.is_provisional &= is_automatic;
    return true;
  }
  const bool is_provisional = is_automatic && readers_.size() >= most_readers;
  if (readers_.size() >= max_offsets || (is_provisional && provisional_offsets() >= most_readers)) {
    const auto oldest = std::ranges::min_element(readers_, {}, [](const auto& known) {
      return std::pair(!known.second.is_provisional, known.second.turn);
    });
    if (is_automatic && !oldest->second.is_provisional) return false;
    readers_.erase(oldest);
  }
  readers_.emplace(tag, Reader{.is_provisional = is_provisional});
  return true;
}

std::size_t StreamBook::provisional_offsets() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      readers_, [](const auto& known) { return known.second.is_provisional; }));
}

void StreamBook::read_through(std::string_view tag, Ordinal next) {
  Reader& reader = hear_of(tag);
  reader.next = std::max(reader.next, next);
}

void StreamBook::reset(std::string_view tag, Ordinal next, Seniority at) {
  Reader& reader = hear_of(tag);
  reader.next = next;
  reader.reset_at = std::max(reader.reset_at, at);
  ++resets_;
}

Seniority StreamBook::reset_at(std::string_view tag) const {
  const auto reader = readers_.find(tag);
  return reader == readers_.end() ? Seniority() : reader->second.reset_at;
}

bool StreamBook::has_recorded_resets() const {
  return std::ranges::any_of(readers_,
                             [](const auto& one) { return one.second.reset_at != Seniority(); });
}

std::optional<Ordinal> StreamBook::read_through(std::string_view tag) const {
  const auto reader = readers_.find(tag);
  return reader == readers_.end() ? std::nullopt : std::optional(reader->second.next);
}

std::size_t StreamBook::memory_octets() const {
  std::size_t total = runs_.size() * sizeof(Run);
  for (const auto& [tag, reader] : readers_)
    total += tag.size() + 80;
  return total;
}

void StreamBook::encode(ByteWriter& out) const {
  out.varint(first_.value);
  out.varint(runs_.size());
  Run last;
  for (const Run& run : runs_) {
    out.varint(run.first.value - last.first.value);
    out.varint(run.began.value - last.began.value);
    last = run;
  }
  out.varint(turn_);
  out.varint(readers_.size());
  for (const auto& [tag, reader] : readers_) {
    out.string(tag);
    out.varint(reader.next.value);
    out.varint(reader.turn);
  }
}

bool StreamBook::decode(ByteReader& in) {
  first_ = Ordinal(in.varint());
  const std::uint64_t runs = in.varint();
  Run run;
  for (std::uint64_t i = 0; i < runs && in.ok(); ++i) {
    run.first.value += in.varint();
    run.began.value += in.varint();
    runs_.push_back(run);
  }
  turn_ = in.varint();
  const std::uint64_t readers = in.varint();
  for (std::uint64_t i = 0; i < readers && in.ok(); ++i) {
    Reader& reader = readers_[std::string(in.string())];
    reader.next = Ordinal(in.varint());
    reader.turn = in.varint();
  }
  return in.ok() && readers_.size() == readers;
}

void StreamBook::encode_resets(ByteWriter& out) const {
  for (const auto& [tag, reader] : readers_) {
    out.varint(reader.reset_at.term.value);
    out.varint(reader.reset_at.counter);
  }
}

void StreamBook::decode_resets(ByteReader& in) {
  for (auto& [tag, reader] : readers_)
    reader.reset_at = {Term(in.varint()), in.varint()};
}

void StreamBook::encode_provisional(ByteWriter& out) const {
  for (const auto& [tag, reader] : readers_)
    out.boolean(reader.is_provisional);
}

void StreamBook::decode_provisional(ByteReader& in) {
  for (auto& [tag, reader] : readers_)
    reader.is_provisional = in.boolean();
}

}  // namespace warren::queue
