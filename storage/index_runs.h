// Sets of entry indexes, as sorted runs. Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "raft/types.h"

namespace warren::storage {

struct IndexRange {
  raft::Index first;
  raft::Index last;
  bool operator==(const IndexRange&) const = default;
};

// Ascending, and without overlaps.
using IndexRuns = std::vector<IndexRange>;

// No entry has a higher index. Its successor can still be computed.
inline constexpr raft::Index highest_index{UINT64_MAX - 1};

// REQUIRES: `range` does not begin before the last run.
void add_run(IndexRuns& runs, IndexRange range);
std::optional<raft::Index> first_above(const IndexRuns& runs, raft::Index index);

IndexRuns union_of(const IndexRuns& one, const IndexRuns& other);
IndexRuns difference_of(const IndexRuns& runs, const IndexRuns& removed);
IndexRuns intersection_of(const IndexRuns& one, const IndexRuns& other);

}  // namespace warren::storage
