#include "storage/integrity/store_history.h"

#include <algorithm>
#include <iterator>

namespace warren::storage {

namespace {

// Whether, after the shared run `common`, `one` did something that `other` will never contain.
bool has_diverged(const PeerPosition& one, const PeerPosition& other, std::uint64_t common) {
  const auto end_of = [common](const PeerPosition& peer) {
    const auto run = std::ranges::find(peer.earlier, common, &StorePosition::run);
    return run == peer.earlier.end() ? peer.position.sequence : run->sequence;
  };
  if (one.position.run > common && one.active_run > common) return true;
  return other.position.run > common && end_of(one) > end_of(other);
}

}  // namespace

bool is_behind(std::span<const StorePosition> runs, const StorePosition& reported) {
  if (reported.run < runs.front().run) return false;
  if (reported.run > runs.back().run) return true;
  const StorePosition& own = runs[reported.run - runs.front().run];
  return own.run_id != reported.run_id || own.sequence < reported.sequence;
}

bool StoreHistory::has_lost(const StorePosition& position) {
  std::vector<StorePosition> all;
  std::ranges::copy(forgotten_runs(), std::back_inserter(all));
  std::ranges::copy(runs(), std::back_inserter(all));
  const auto same = std::ranges::find(all, position.run_id, &StorePosition::run_id);
  return same != all.end() ? same->sequence < position.sequence : position.run >= all.front().run;
}

std::uint64_t last_common_run(std::span<const StorePosition> one,
                              std::span<const StorePosition> other) {
  std::uint64_t last = 0;
  for (const StorePosition& run : one) {
    const auto same = std::ranges::find(other, run.run, &StorePosition::run);
    if (same != other.end() && same->run_id == run.run_id) last = run.run;
  }
  return last;
}

std::vector<StorePosition> runs_of(const PeerPosition& peer) {
  std::vector<StorePosition> runs = peer.earlier;
  runs.push_back(peer.position);
  return runs;
}

bool shows_fork(const PeerPosition& one, const PeerPosition& other) {
  const std::uint64_t common = last_common_run(runs_of(one), runs_of(other));
  return one.disk == other.disk && common != 0 && has_diverged(one, other, common) &&
         has_diverged(other, one, common);
}

}  // namespace warren::storage
