#include "storage/index_runs.h"

#include <algorithm>

namespace warren::storage {

void add_run(IndexRuns& runs, IndexRange range) {
  if (runs.empty() || runs.back().last.next() < range.first)
    runs.push_back(range);
  else
    runs.back().last = std::max(runs.back().last, range.last);
}

std::optional<raft::Index> first_above(const IndexRuns& runs, raft::Index index) {
  const auto run = std::ranges::upper_bound(runs, index, {}, &IndexRange::last);
  if (run == runs.end()) return std::nullopt;
  return std::max(run->first, index.next());
}

IndexRuns union_of(const IndexRuns& one, const IndexRuns& other) {
  IndexRuns all;
  auto next = other.begin();
  for (const IndexRange& run : one) {
    for (; next != other.end() && next->first < run.first; ++next)
      add_run(all, *next);
    add_run(all, run);
  }
  for (; next != other.end(); ++next)
    add_run(all, *next);
  return all;
}

IndexRuns difference_of(const IndexRuns& runs, const IndexRuns& removed) {
  IndexRuns rest;
  for (IndexRange run : runs) {
    for (auto hole = std::ranges::lower_bound(removed, run.first, {}, &IndexRange::last);
         hole != removed.end() && hole->first <= run.last; ++hole) {
      if (run.first < hole->first) rest.push_back({run.first, hole->first.previous()});
      run.first = hole->last.next();
    }
    if (run.first <= run.last) rest.push_back(run);
  }
  return rest;
}

IndexRuns intersection_of(const IndexRuns& one, const IndexRuns& other) {
  return difference_of(one, difference_of(one, other));
}

}  // namespace warren::storage
