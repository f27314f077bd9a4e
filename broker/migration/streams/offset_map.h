// OffsetMap: where the records of a stream are in its copy. Pure value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace warren::migration {

class OffsetMap {
 public:
  // Offsets that follow each other in both streams.
  struct Run {
    std::uint64_t source = 0, destination = 0, count = 0;
    bool operator==(const Run&) const = default;
  };

  // An empty run marks where the copy begins. REQUIRES: run.source >= source_end().
  void add(const Run& run);

  // Where a consumer continues in the copy, if it would read the offset `next` at the source. It
  // never skips a record that is not in the map. Empty if the map begins behind `next`.
  std::optional<std::uint64_t> translate(std::uint64_t next) const;

  // The map for copying in the other direction.
  OffsetMap inverse() const;
  // At most `limit` runs, including the first and the last. translate() then may give lower
  // results. REQUIRES: limit >= 2.
  OffsetMap thinned(std::size_t limit) const;

  const std::vector<Run>& runs() const { return runs_; }
  std::uint64_t source_end() const;
  std::uint64_t destination_end() const;

 private:
  std::vector<Run> runs_;
};

}  // namespace warren::migration
