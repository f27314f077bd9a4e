// NodeMetrics: opens the listener for Prometheus, and takes this node's readings for each scrape.
// It asks no other node, so a node without a majority still answers. Owned by Node; called on the
// main thread, and works on the reactor for listings.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "broker/base/result.h"
#include "broker/inspect/node/node_answers.h"
#include "broker/runtime/reactor.h"
#include "broker/service/brokers.h"
#include "storage/committer.h"

namespace warren {

namespace metrics {
class StoreMeter;
}
namespace prometheus {
struct Readings;
struct Scrape;
}  // namespace prometheus

class NodeMetrics {
 public:
  // These, and all that it is given later, live until every reactor has stopped. So does it.
  struct Parts {
    const config::Settings& settings;
    const cluster::Standing& standing;
    const peers::Wire& wire;
    storage::Committer& committer;
    NodeAnswers& answers;
    runtime::Reactor& worker;
  };

  explicit NodeMetrics(const Parts& parts) : parts_(parts) {}

  // Error: the port was asked for, and cannot be had.
  Result<void> listen();
  void on_loaded(const cluster::Lanes& lanes);
  void on_serving(const service::Brokers& brokers);

 private:
  void read(const prometheus::Scrape& scrape, std::function<void(prometheus::Readings)> done);
  void read_node(prometheus::Readings& readings) const;

  const Parts parts_;
  const std::uint64_t started_ms_ = parts_.worker.wall_ms();
  std::shared_ptr<metrics::StoreMeter> store_;
  // On the worker. Null: not yet.
  const cluster::Lanes* lanes_ = nullptr;
  const service::Brokers* brokers_ = nullptr;
};

}  // namespace warren
