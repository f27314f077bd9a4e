// NodeJobs: the supervisor of this node's shovels, federation links and cleanups. It polls them,
// charges their memory, and pauses their transfers for backups. Owned by Node; created and stopped
// on the main thread, runs on one reactor.
#pragma once

#include <memory>

namespace warren {

namespace auth {
class LocalBackend;
}
namespace cluster {
class NodeStatus;
}
namespace config {
struct Settings;
}
namespace inspect {
class LinkBoard;
}
namespace net {
class Listener;
}
namespace peers {
class Wire;
}
namespace runtime {
class Reactor;
}
namespace service {
class MemoryBudget;
}

class NodeDefinitions;

class NodeJobs {
 public:
  // They live until the reactor has stopped.
  struct Parts {
    const config::Settings& settings;
    const cluster::NodeStatus& node_status;
    const peers::Wire& wire;
    NodeDefinitions& definitions;
    const auth::LocalBackend& local_backend;
    inspect::LinkBoard& link_board;  // its worker is the reactor
    std::shared_ptr<net::Listener> amqp_listener;
    std::shared_ptr<service::MemoryBudget> memory;
  };

  // REQUIRES: the cluster serves.
  NodeJobs(runtime::Reactor& reactor, const Parts& parts);
  // Stops its jobs, and waits for that. REQUIRES: the reactor runs.
  ~NodeJobs();

 private:
  class Supervisor;

  runtime::Reactor& reactor_;
  std::unique_ptr<Supervisor> supervisor_;  // used on the reactor only
};

}  // namespace warren
