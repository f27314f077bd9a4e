// Node: one broker process. Starts its parts in order, stops them in reverse, and owns nothing
// else. All on the main thread.
#pragma once

#include <atomic>
#include <memory>

#include "broker/base/result.h"
#include "broker/caretaker.h"
#include "broker/config/settings.h"
#include "broker/disk_backend.h"
#include "broker/inspect/node/node_inspector.h"
#include "broker/node_definitions.h"
#include "broker/node_metrics.h"
#include "broker/protocols/amqp091/listener.h"
#include "broker/protocols/http/server.h"
#include "broker/ready_watch.h"
#include "broker/resource_watch.h"
#include "broker/runtime/reactor.h"
#include "broker/store_disk.h"
#include "storage/committer.h"
#include "storage/database.h"
#include "storage/identity.h"
#include "storage/read_pool.h"
#include "storage/space_keeper.h"

namespace warren {

namespace peers {
class Peers;
}
class NodeShovels;

class Node {
 public:
  explicit Node(config::Settings settings);
  ~Node();

  // Returns once clients are served, or with what is wrong. `stopping` may end it early.
  Result<void> start(const std::atomic<bool>& stopping);
  // A few times a second, after start(), which a fate may have ended early too.
  Fate look() { return caretaker_ ? caretaker_->look() : Fate::serves; }
  // As stop(), but the HTTP API goes on answering, and says why the node does not serve.
  void stop_serving();
  // Waits for the others if they need this node, hands leaderships over, says goodbye to clients,
  // closes the store: within the shutdown timeout, but for the store.
  void stop();

 private:
  class CatalogAuthenticator;

  Result<void> open_storage(const std::atomic<bool>& stopping);
  Result<void> take_name_of_store();
  Result<void> open_management();
  Result<void> join_cluster(const cluster::MemberConfig& member, cluster::LaneConfig lanes,
                            const std::atomic<bool>& stopping);
  void start_service();
  Result<void> open_front_end();
  Result<void> set_drained(bool drained);
  void end_clients(std::chrono::steady_clock::time_point deadline);

  config::Settings settings_;  // changed by open_storage alone
  const DataFolder folder_;
  bool stopped_serving_ = false;
  std::unique_ptr<StoreDisk> store_disk_;
  std::unique_ptr<storage::Database> database_;
  std::unique_ptr<storage::Committer> committer_;
  std::unique_ptr<storage::ReadPool> read_pool_;
  std::unique_ptr<storage::SpaceKeeper> space_keeper_;
  std::unique_ptr<storage::Identity> identity_;
  std::unique_ptr<runtime::ReactorPool> reactors_;
  std::unique_ptr<runtime::Reactor> listings_, writer_;
  cluster::Standing standing_;
  std::unique_ptr<peers::Peers> peers_;
  std::unique_ptr<cluster::Founding> founding_;
  std::unique_ptr<DiskBackend> backend_;
  std::unique_ptr<NodeInspector> inspector_;
  std::unique_ptr<Caretaker> caretaker_;
  std::unique_ptr<NodeDefinitions> definitions_;
  std::unique_ptr<http::Server> management_;
  std::unique_ptr<NodeMetrics> metrics_;
  std::unique_ptr<CatalogAuthenticator> authenticator_;
  std::shared_ptr<service::Brokers> brokers_;
  std::shared_ptr<amqp091::ListenerGroup> front_end_;
  std::shared_ptr<ResourceWatch> resource_watch_;
  std::shared_ptr<ReadyWatch> ready_watch_;
  std::unique_ptr<NodeShovels> shovels_;
};

}  // namespace warren
