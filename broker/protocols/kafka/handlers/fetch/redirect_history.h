// RedirectHistory: the partitions for which one connection was told to prefer another node. A
// consumer that comes back without progress is served here for a while, because it may not know or
// reach that node, and would otherwise never get a record. Pure.
#pragma once

#include <map>

#include "broker/base/clock.h"
#include "broker/base/ids.h"

namespace warren::kafka {

class RedirectHistory {
 public:
  // The pause after a return without progress. It doubles with each further one.
  static constexpr Milliseconds first_pause{2000}, longest_pause{256'000};

  // Call it when the consumer fetches that stream here. True if it may be redirected.
  bool admits(QueueId stream, Ordinal offset, BootTime now);
  void note_redirect(QueueId stream, Ordinal offset, BootTime now);
  void forget_old(BootTime now);

 private:
  struct Redirect {
    Ordinal offset{};
    bool has_returned = false;
    Milliseconds pause{0};
    BootTime since{0};  // of the redirect, and then of the return
  };

  std::map<QueueId, Redirect> streams_;
  BootTime next_sweep_{0};
};

}  // namespace warren::kafka
