// Rows from what this node's reactors have counted. Many queues are looked at in slices, so that no
// client waits for a listing. Any thread; `done` comes on a reactor.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/inspect/node/questions.h"
#include "broker/inspect/node/queue_watch.h"
#include "broker/service/broker.h"

namespace warren {

struct Counters {
  const cluster::Lanes& lanes;
  QueueWatch& watch;
  std::vector<std::shared_ptr<service::Broker>> brokers;  // one a lane; none: it has no front end
  std::string node;
};

// The parts of the answer. REQUIRES: it asks of queues, vhosts, exchanges or the activity.
void count_rows(Counters counters, Question question,
                std::function<void(std::vector<std::string>)> done);
// Sets to 0 what all reactors have counted of that.
void reset_counts(const Counters& counters, metrics::Resettable what,
                  const std::function<void()>& done);

}  // namespace warren
