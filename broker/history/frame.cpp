#include "broker/history/frame.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace warren::history {

namespace {

constexpr std::size_t entries_per_mark = 32;

void add_values(Values& sum, const Values& more) {
  std::ranges::transform(sum, more, sum.begin(), std::plus());
}

}  // namespace

class Frame::Builder {
 public:
  // REQUIRES: keys ascend.
  void put(const Change& change) {
    std::uint64_t mask = 0;
    for (std::size_t i = 0; i < change.values.size(); ++i)
      if (change.values[i] != 0) mask |= std::uint64_t{1} << i;
    if (mask == 0) return;
    if (entries_ > 0 && entries_ % entries_per_mark == 0) marks_.push_back({last_, out_.size()});
    ++entries_;
    out_.varint(change.key.value - std::exchange(last_, change.key).value);
    out_.varint(mask);
    for (const std::uint64_t value : change.values)
      if (value != 0) out_.zigzag(static_cast<std::int64_t>(value));
  }

  // Copies, so that the frame has no spare capacity.
  Frame frame() const {
    Frame frame;
    frame.bytes_.assign(out_.str().begin(), out_.str().end());
    frame.marks_ = marks_;
    return frame;
  }

 private:
  ByteWriter out_;
  std::vector<Mark> marks_;
  Key last_;
  std::size_t entries_ = 0;
};

class Frame::Cursor {
 public:
  explicit Cursor(std::string_view bytes) : bytes_(bytes), in_(bytes) { next(); }

  bool has_entry() const { return has_entry_; }
  bool is_malformed() const { return is_malformed_; }
  const Change& entry() const { return entry_; }

  void next() {
    has_entry_ = !in_.at_end();
    if (!has_entry_) return;
    const bool is_first = in_.remaining() == bytes_.size();
    const Key previous = entry_.key;
    entry_ = {previous.next(in_.varint())};
    std::uint64_t mask = in_.varint();
    is_malformed_ = mask >> entry_.values.size() != 0 || (!is_first && entry_.key <= previous);
    for (; mask != 0 && !is_malformed_; mask &= mask - 1)
      entry_.values[static_cast<std::size_t>(std::countr_zero(mask))] =
          static_cast<std::uint64_t>(in_.zigzag());
    is_malformed_ |= !in_.ok();
    has_entry_ = !is_malformed_;
  }

  // Advances to the first entry whose key is not below `key`.
  void seek(Key key, std::span<const Mark> marks) {
    const auto after = std::ranges::lower_bound(marks, key, {}, &Mark::previous);
    if (after != marks.begin() && std::prev(after)->previous >= entry_.key) {
      entry_.key = std::prev(after)->previous;
      in_ = ByteReader(bytes_.substr(std::prev(after)->offset));
      next();
    }
    while (has_entry_ && entry_.key < key)
      next();
  }

 private:
  std::string_view bytes_;
  ByteReader in_;
  Change entry_;
  bool has_entry_ = false, is_malformed_ = false;
};

Frame Frame::of(std::vector<Change> changes) {
  std::ranges::sort(changes, {}, &Change::key);
  Builder builder;
  for (std::size_t i = 0; i < changes.size(); ++i)
    if (i + 1 < changes.size() && changes[i + 1].key == changes[i].key)
      add_values(changes[i + 1].values, changes[i].values);
    else
      builder.put(changes[i]);
  return builder.frame();
}

Frame Frame::add(const Frame& first, const Frame& second, const KeyFilter& keeps) {
  Builder builder;
  Cursor a(first.bytes()), b(second.bytes());
  while (a.has_entry() || b.has_entry()) {
    Cursor& lower = !b.has_entry() || (a.has_entry() && a.entry().key <= b.entry().key) ? a : b;
    Change change = lower.entry();
    lower.next();
    if (b.has_entry() && b.entry().key == change.key) {
      add_values(change.values, b.entry().values);
      b.next();
    }
    if (!keeps || keeps(change.key)) builder.put(change);
  }
  return builder.frame();
}

// Adds in pairs, so that many frames take logarithmically many passes.
Frame Frame::sum(std::vector<Frame> frames, const KeyFilter& keeps) {
  if (!keeps) std::erase_if(frames, [](const Frame& frame) { return frame.bytes_.empty(); });
  while (frames.size() > 2) {
    std::vector<Frame> sums;
    for (std::size_t i = 0; i + 1 < frames.size(); i += 2)
      sums.push_back(add(frames[i], frames[i + 1], nullptr));
    if (frames.size() % 2 == 1) sums.push_back(std::move(frames.back()));
    frames = std::move(sums);
  }
  if (frames.size() == 1 && !keeps) return std::move(frames.front());
  frames.resize(2);
  return add(frames[0], frames[1], keeps);
}

std::optional<Frame> Frame::decode(std::string_view bytes) {
  Builder builder;
  Cursor cursor(bytes);
  for (; cursor.has_entry(); cursor.next())
    builder.put(cursor.entry());
  if (cursor.is_malformed()) return std::nullopt;
  return builder.frame();
}

std::size_t Frame::memory_bytes() const {
  return bytes_.capacity() + marks_.capacity() * sizeof(Mark);
}

void Frame::find(std::span<const Key> keys,
                 const std::function<void(std::size_t, const Values&)>& visit) const {
  Cursor cursor(bytes());
  for (auto key = keys.begin(); key != keys.end() && cursor.has_entry();) {
    if (cursor.entry().key < *key)
      cursor.seek(*key, marks_);
    else if (*key < cursor.entry().key)
      key = std::lower_bound(key, keys.end(), cursor.entry().key);
    else
      visit(static_cast<std::size_t>(key++ - keys.begin()), cursor.entry().values);
  }
}

void ChangeList::add(Key key, std::span<const std::uint64_t> changes) {
  if (std::ranges::all_of(changes, std::logical_not())) return;
  Change& change = changes_[std::to_underlying(track_of(series_of(key)))].emplace_back();
  change.key = key;
  std::ranges::copy(changes, change.values.begin());
}

void ChangeList::flush(PerTrack<std::vector<Frame>>& frames) {
  for (std::size_t track = 0; track < changes_.size(); ++track)
    if (!changes_[track].empty())
      frames[track].push_back(Frame::of(std::exchange(changes_[track], {})));
}

}  // namespace warren::history
