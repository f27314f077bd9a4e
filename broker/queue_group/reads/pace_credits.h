// PaceCredits: exempts each reader of old data from the pace by as much as its stream grows. The
// pace then limits how fast a reader gains on the producers, and cannot keep it from gaining. Owned
// by a ReplicaReads; pure.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/ids.h"

namespace warren::queue_group {

class PaceCredits {
 public:
  struct Page {
    QueueId stream;
    Ordinal first, next;  // of the page
    Ordinal stream_end;
    std::size_t bytes = 0;
  };

  // Returns how many of the page's bytes are exempt. The reader is remembered until `until`.
  std::size_t exempt_bytes(const Page& page, BootTime until);
  void forget_idle(BootTime now);

 private:
  struct Reader {
    Ordinal stream_end;
    std::size_t credit_bytes = 0;
    BootTime until{};
  };

  // Reads do not name their reader, so it is recognised by where its previous page began.
  std::multimap<std::pair<QueueId, Ordinal>, Reader> readers_;
};

}  // namespace warren::queue_group
