// QueryServer: answers the queries that any node, including this one, sends to build a listing
// (queries.h, legacy_queries.h). It answers from this node's own state only. Owned by Node; any
// thread.
#pragma once

#include <functional>
#include "broker/base/done.h"
#include "broker/cluster/lane/lanes.h"
#include "broker/inspect/node/queries.h"
#include "broker/inspect/node/query_sources.h"
#include "broker/inspect/node/queue_watch.h"
#include "broker/peers/wire.h"

namespace warren::inspect {

class QueryServer {
 public:
  explicit QueryServer(const QuerySources& sources) : sources_(sources) {}

  // Must be the observer of all lanes' leaders.
  QueueWatch& watch() { return watch_; }
  // Begins to answer. The lanes and this object must live until the wire has stopped.
  void start(peers::Wire& wire, const cluster::Lanes& lanes);
  // Sets what another node's request to drain or revive this one calls. Call it before start().
  using SetDrained = std::function<void(bool drained, std::function<void(Result<void>)> done)>;
  void on_drain(SetDrained set_drained) { set_drained_ = std::move(set_drained); }

 private:
  void answer(const cluster::Lanes& lanes, const peers::Wire& wire, const Query& query,
              const QueryDone& done);

  const QuerySources sources_;
  QueueWatch watch_;
  SetDrained set_drained_;
};

}  // namespace warren::inspect
