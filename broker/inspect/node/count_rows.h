// Builds rows from the counters of this node's reactors. Queues are read in slices, so that a
// listing does not delay clients. Any thread; `done` runs on a reactor.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/inspect/node/queries.h"
#include "broker/inspect/node/queue_watch.h"
#include "broker/service/reactor_context.h"

namespace warren {

struct Counters {
  const cluster::Lanes& lanes;
  QueueWatch& watch;
  std::vector<std::shared_ptr<service::ReactorContext>>
      contexts;  // one for each lane; empty if the node has no front end
  std::string node;
};

// Produces the parts of the answer. REQUIRES: the query is about queues, vhosts, exchanges,
// activity or the states of logs.
void count_rows(Counters counters, Query query, std::function<void(std::vector<std::string>)> done);
// Resets that counter on all reactors.
void reset_counts(const Counters& counters, metrics::Resettable what,
                  const std::function<void()>& done);

}  // namespace warren
