// Node: one broker process. Starts its parts in order, stops them in reverse, and owns nothing
// else. All on the main thread.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <vector>

#include "broker/auth_backends/configured_backends.h"
#include "broker/base/result.h"
#include "broker/config/settings.h"
#include "broker/node/client_listeners.h"
#include "broker/node/data_directory.h"
#include "broker/node/extensions.h"
#include "broker/node/health.h"
#include "broker/node/next_action.h"
#include "broker/node/tls_contexts.h"
#include "broker/tls/certificate_watch.h"

namespace warren {

// The headers of the parts take long to compile.
namespace auth {
class LocalBackend;
}
namespace cluster {
class Bootstrap;
struct LaneConfig;
struct MemberConfig;
class RollbackGuard;
}  // namespace cluster
namespace http {
struct Context;
class Server;
}  // namespace http
namespace inspect {
class QueryServer;
}
namespace peers {
class Peers;
}
namespace storage {
class Committer;
class Database;
class Identity;
class ReadPool;
class SpaceReclaimer;
class StoreHistory;
}  // namespace storage
class DiskBackend;
class DiskStallWatch;
class Lifecycle;
class NodeArchive;
class NodeDefinitions;
class NodeInspector;
class NodeMetrics;
class NodeJobs;
class ProtocolPlugins;
class ReadinessWatch;
class ResourceWatch;
class ShortageWatch;
class StorageWatch;
class StoreDisk;
class SystemExchanges;

class Node {
 public:
  explicit Node(config::Settings settings, Extensions extensions = {});
  ~Node();

  // Returns once clients are served, or with what is wrong. `stopping` may end it early.
  Result<void> start(const std::atomic<bool>& stopping);
  // Call it a few times a second after start(), even if a pending action made start() return early.
  NextAction look();
  // Like stop(), but the HTTP API keeps answering and reports why the node does not serve.
  void stop_serving();
  // Waits for the others if they need this node, hands leaderships over, says goodbye to clients,
  // closes the store: within the shutdown timeout, but for the store.
  void stop();

 private:
  Result<void> open_storage(const std::atomic<bool>& stopping);
  Result<void> take_name_of_store();
  Result<void> open_cluster_port(const cluster::MemberConfig& member,
                                 const cluster::LaneConfig& lanes, const std::string& secret);
  Result<void> open_management();
  Result<void> join_cluster(const cluster::MemberConfig& member, cluster::LaneConfig lanes,
                            const std::atomic<bool>& stopping);
  void start_service();
  // Returns the AMQP 0-9-1 listener, which may have no endpoints.
  Result<std::shared_ptr<net::Listener>> open_front_end();
  Result<void> set_drained(bool drained);
  Result<void> set_plugin(const config::Plugin& plugin, bool enabled);
  void end_clients(std::chrono::steady_clock::time_point deadline);

  config::Settings settings_;  // changed only by open_storage and open_cluster_port
  const DataDirectory data_directory_;
  bool stopped_serving_ = false;
  std::unique_ptr<StoreDisk> store_disk_;
  std::unique_ptr<storage::Database> database_;
  std::unique_ptr<storage::Committer> committer_;
  std::unique_ptr<storage::ReadPool> read_pool_;
  std::unique_ptr<storage::SpaceReclaimer> space_reclaimer_;
  std::unique_ptr<storage::Identity> identity_;
  std::unique_ptr<storage::StoreHistory> history_;
  std::unique_ptr<runtime::ReactorPool> reactors_;
  std::unique_ptr<runtime::Reactor> listings_, writer_;
  cluster::NodeStatus status_;
  tls::CertificateWatch certificates_;
  TlsContexts tls_contexts_;
  Health health_{settings_, status_, certificates_};
  const Extensions extensions_;
  std::atomic<bool> has_users_{false};  // its catalog is current, and its definitions are imported
  const std::shared_ptr<auth::LocalBackend> local_backend_;
  const Result<auth_backends::LoginChains> login_chains_;  // start() reports the error
  std::unique_ptr<peers::Peers> peers_;
  std::unique_ptr<cluster::Bootstrap> bootstrap_;
  std::unique_ptr<SystemExchanges> system_exchanges_;
  std::unique_ptr<DiskBackend> backend_;
  std::unique_ptr<NodeArchive> archive_;
  std::unique_ptr<cluster::RollbackGuard> rollback_guard_;
  std::unique_ptr<NodeInspector> inspector_;
  std::unique_ptr<inspect::QueryServer> query_server_;
  std::unique_ptr<Lifecycle> lifecycle_;
  std::unique_ptr<NodeDefinitions> definitions_;
  std::unique_ptr<http::Context> http_context_;
  std::unique_ptr<http::Server> management_;
  std::unique_ptr<NodeMetrics> metrics_;
  std::shared_ptr<service::ReactorContexts> contexts_;
  ClientListeners listeners_;
  std::unique_ptr<ProtocolPlugins> plugins_;
  std::shared_ptr<ResourceWatch> resource_watch_;
  std::unique_ptr<DiskStallWatch> disk_stall_watch_;
  std::unique_ptr<StorageWatch> storage_watch_;
  std::unique_ptr<ShortageWatch> shortage_watch_;
  std::shared_ptr<ReadinessWatch> readiness_;
  std::unique_ptr<NodeJobs> jobs_;
};

}  // namespace warren
