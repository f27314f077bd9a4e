// StoreHistory: the position that this store reached in each run of its node, and the positions
// that other nodes reported for their stores. A store that is behind the position that a peer
// recorded for it has been rolled back. An interface: DiskStoreHistory implements it in production,
// and the simulation in memory. One thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace warren::storage {

// Everything up to `sequence` was durable in that run.
struct StorePosition {
  std::uint64_t run = 0;     // counts the node's starts from 1; 0: none
  std::uint64_t run_id = 0;  // random: a restored store uses the same run numbers again
  std::uint64_t sequence = 0;
  bool operator==(const StorePosition&) const = default;
};

struct PeerPosition {
  std::uint64_t disk = 0;
  StorePosition position;
  std::vector<StorePosition> earlier;  // the ends of the runs just before, oldest first
  std::uint64_t active_run = 0;        // as in OwnHistory
  std::uint64_t forked_before = 0;     //
  bool fork_noticed = false;           // this node has protected its logs because of that peer
  bool operator==(const PeerPosition&) const = default;
};

struct OwnHistory {
  // The last run in which the node took part in an election or in replication.
  std::uint64_t active_run = 0;
  // The node's first run after a rollback that it detected too late, or 0 if there was none.
  std::uint64_t forked_before = 0;
  bool logs_protected = false;  // raft::Raft::protect_log applies to some replica here
  bool operator==(const OwnHistory&) const = default;
};

// `runs` must be consecutive, with the current one last. Also returns false if `reported` is too
// old to compare.
bool is_behind(std::span<const StorePosition> runs, const StorePosition& reported);

// The number of the last run that is in both lists, with the same id; 0: none.
std::uint64_t last_common_run(std::span<const StorePosition> one,
                              std::span<const StorePosition> other);
std::vector<StorePosition> runs_of(const PeerPosition& peer);  // the current one last

// Whether two records of one store show that it was rolled back, and took part in its groups both
// before and after the rollback. Also returns false if they cannot be compared.
bool shows_fork(const PeerPosition& one, const PeerPosition& other);

// Returns a run number above every run that the store can have lost along with `lost_run`.
constexpr std::uint64_t first_run_after(std::uint64_t lost_run) {
  return lost_run + 1'000'000;
}

class StoreHistory {
 public:
  virtual ~StoreHistory() = default;

  // Returns the end of each recent run, followed by the position of the current one. Valid until
  // the next call. remember() alone does not advance the position.
  virtual std::span<const StorePosition> runs() = 0;

  // Call when the replicas abstain, which covers every loss so far. Forgets earlier runs and
  // renumbers the current one to first_run_after(`lost_run`), so that a peer that was down does not
  // report the same loss again. Written asynchronously.
  virtual void forget_runs(std::uint64_t lost_run) = 0;
  // The ends of the runs that forget_runs() has taken from runs(), oldest first.
  virtual std::span<const StorePosition> forgotten_runs() const { return {}; }
  // Whether this store has lost an earlier position of its own, even if that loss has been handled.
  // Also returns false if the position is too old to compare.
  bool has_lost(const StorePosition& position);

  // Indexed by node. Writes become durable in the order of the calls.
  virtual const std::map<std::uint32_t, PeerPosition>& peers() const = 0;
  virtual std::optional<PeerPosition> peer(std::uint32_t node) const = 0;
  // Written asynchronously.
  virtual void remember(std::uint32_t node, const PeerPosition& peer) = 0;
  virtual OwnHistory own() const = 0;
  virtual void set_own(const OwnHistory& own) = 0;  // written asynchronously

  // Calls `done` on any thread, once all writes queued for the store before this call are durable.
  virtual void when_durable(std::function<void()> done) = 0;
};

}  // namespace warren::storage
