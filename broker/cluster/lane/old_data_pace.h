// How fast a lane delivers what had to be read back from disk. Whoever waits for an entry, on any
// lane of the node, shares the cores, the disk and the ways to other nodes with it. Owned by its
// lane, on its reactor. Why so: docs/internals/decisions/0011-streams.md.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>

#include "broker/runtime/timer.h"

namespace warren::cluster {

// On how many of a node's lanes somebody waits for an entry. Any thread.
using AwaitingLanes = std::atomic<int>;

class OldDataPace {
 public:
  OldDataPace(runtime::Scheduler& reactor, std::shared_ptr<AwaitingLanes> awaiting);
  ~OldDataPace();

  // The octets that may go in this turn; 0: it pauses. `awaited`: somebody waits on this lane.
  std::size_t begin_turn(bool awaited);
  // So many of them are left. If it has to pause, `wake` is called after that.
  void end_turn(std::size_t left, runtime::Task wake);
  bool is_paused() const { return pause_.is_active(); }
  void stop();

 private:
  const std::shared_ptr<AwaitingLanes> awaiting_;
  bool awaited_ = false;
  // What a lane delivers in one turn; while somebody waits, between two pauses.
  static constexpr std::size_t turn_bytes = 128u << 10;
  std::size_t left_ = turn_bytes;
  runtime::Timer pause_;
};

}  // namespace warren::cluster
