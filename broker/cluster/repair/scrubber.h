// Scrubber: repeatedly verifies all tables and entries on the store's reader threads, at a low
// rate (scrub_pace.h), so that damage is found while good copies still exist. It continues a pass
// that a restart has interrupted. Owned by StoreRepair; on one reactor.
#pragma once

#include "broker/runtime/timer.h"
#include "storage/integrity/store_scrub.h"
#include "storage/read_pool.h"

namespace warren::cluster {

class Scrubber {
 public:
  Scrubber(runtime::Scheduler& reactor, storage::ReadPool& pool)
      : reactor_(reactor), pool_(pool), timer_(reactor) {}

  void start();
  // Ends the pause between two passes early. For damage whose location is unknown.
  void hurry();

 private:
  void begin_pass();
  void read_piece();
  void on_piece(const storage::StoreScrub::Piece& piece, Milliseconds took);

  runtime::Scheduler& reactor_;
  storage::ReadPool& pool_;
  storage::StoreScrub scrub_;  // used by one job of the pool at a time
  runtime::Timer timer_;
  BootTime pass_began_{};
  BootTime saved_at_{};
  bool may_hurry_ = false;
};

}  // namespace warren::cluster
