// NodeMetrics: opens the listener for Prometheus, and takes this node's readings for each scrape.
// Only the lag of consumers needs other nodes, so a node without a quorum still answers. Owned by
// Node; called on the main thread, and runs on the reactor for listings.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "broker/auth_backends/server_status.h"
#include "broker/base/result.h"
#include "broker/inspect/inspector.h"
#include "broker/inspect/node/local_node.h"
#include "broker/inspect/node/queue_watch.h"
#include "broker/net/endpoint.h"
#include "broker/node/health.h"
#include "broker/runtime/reactor.h"
#include "broker/service/reactor_contexts.h"
#include "storage/committer.h"

namespace warren {

namespace prometheus {
struct Readings;
struct Scrape;
struct ServerOptions;
class SocketCalls;
}  // namespace prometheus

class NodeArchive;

class NodeMetrics {
 public:
  // These parts, those passed in later, and NodeMetrics itself live until every reactor has
  // stopped.
  struct Parts {
    const config::Settings& settings;
    const cluster::NodeStatus& node_status;
    const peers::Wire& wire;
    const storage::Database& database;
    storage::Committer& committer;
    const Health& health;
    inspect::LocalNode& local_node;
    const QueueWatch& queue_watch;
    runtime::Reactor& worker;
    const auth::Chain& logins;
    const auth_backends::ServerStatuses& auth_servers;
    inspect::Inspector& inspector;  // its worker is `worker`
    const NodeArchive& archive;
  };

  explicit NodeMetrics(const Parts& parts) : parts_(parts) {}

  // Fails if a port was configured explicitly and cannot be bound.
  Result<void> listen(const std::optional<net::Endpoint>& https);
  void on_loaded(const cluster::Lanes& lanes);
  void on_serving(const service::ReactorContexts& contexts);

 private:
  Result<void> listen_without_tls(prometheus::ServerOptions options);
  void read(const prometheus::Scrape& scrape, std::function<void(prometheus::Readings)> done);
  void read_node(prometheus::Readings& readings) const;

  const Parts parts_;
  const std::uint64_t started_ms_ = parts_.worker.wall_ms();
  std::shared_ptr<prometheus::SocketCalls> socket_calls_;  // used on the worker
  // Used on the worker. Null until set.
  const cluster::Lanes* lanes_ = nullptr;
  const service::ReactorContexts* contexts_ = nullptr;
};

}  // namespace warren
