// Frame: by how much some series changed during a time. A series that did not change has no entry,
// and the frame of a longer time is the sum of its parts. An immutable value: any thread.
//
//   entry | key minus the previous key | a bit for each value that changed | their changes |
//
// All are varints, and the changes are zigzag-encoded.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/codec.h"
#include "broker/history/series.h"

namespace warren::history {

// Arithmetic wraps around, so a decrease is a large number.
using Values = std::array<std::uint64_t, metrics::kinds<metrics::Flow>>;

struct Change {
  Key key;
  Values values{};
};

// Returns false for the keys that are no longer needed. Null: all are needed.
using KeyFilter = std::function<bool(Key)>;

class Frame {
 public:
  Frame() = default;
  // Changes with equal keys are added.
  static Frame of(std::vector<Change> changes);
  static Frame sum(std::vector<Frame> frames, const KeyFilter& keeps = nullptr);
  // Returns nullopt if the bytes are malformed.
  static std::optional<Frame> decode(std::string_view bytes);

  std::string_view bytes() const { return {bytes_.data(), bytes_.size()}; }
  std::size_t memory_bytes() const;  // on the heap
  // Visits those of `keys` that changed, with their position. REQUIRES: they are sorted.
  void find(std::span<const Key> keys,
            const std::function<void(std::size_t, const Values&)>& visit) const;

 private:
  class Builder;
  class Cursor;
  // Lets a search start in the middle.
  struct Mark {
    Key previous;
    std::size_t offset = 0;
  };

  static Frame add(const Frame& first, const Frame& second, const KeyFilter& keeps);

  std::vector<char> bytes_;
  std::vector<Mark> marks_;
};

// Collects changes, and sorts them into the frames of their tracks.
class ChangeList {
 public:
  // Ignores a change of 0. REQUIRES: there are no more `changes` than Values has room for.
  void add(Key key, std::span<const std::uint64_t> changes);
  void add(Key key, std::uint64_t change) { add(key, std::span(&change, 1)); }
  // Appends a frame to each track that has changes, and empties the list.
  void flush(PerTrack<std::vector<Frame>>& frames);

 private:
  PerTrack<std::vector<Change>> changes_;
};

}  // namespace warren::history
