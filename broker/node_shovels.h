// NodeShovels: decides which shovels this node runs. It claims those whose node is gone, runs its
// own while it has its lease, and notes in the catalog how they fare (shovel/claim.h). Owned by
// Node; made and stopped on the main thread, works on one reactor.
#pragma once

#include <memory>

namespace warren {

namespace cluster {
class Standing;
}
namespace config {
struct Settings;
}
namespace http {
class Definitions;
class LocalLogin;
}  // namespace http
namespace runtime {
class Reactor;
}

class NodeShovels {
 public:
  // What it is given outlives it. REQUIRES: the cluster serves.
  NodeShovels(runtime::Reactor& reactor, const config::Settings& settings,
              const cluster::Standing& standing, http::Definitions& definitions,
              const http::LocalLogin& login);
  // Stops its shovels, and waits for that. REQUIRES: the reactor runs.
  ~NodeShovels();

 private:
  class Keeper;
  std::shared_ptr<Keeper> keeper_;
};

}  // namespace warren
