// Archiver: this node's part in the continuous archive. It lives on the catalog's reactor, and is
// destroyed after the reactors have stopped. Its functions may be called from any thread, and
// `done` runs on that reactor. docs/internals/decisions/0074-the-archive.md.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/archive/config.h"
#include "broker/archive/status.h"
#include "broker/base/done.h"
#include "broker/bucket/bucket.h"
#include "broker/catalog/commands/command.h"

namespace warren::cluster {
class Lanes;
class NodeStatus;
}  // namespace warren::cluster
namespace warren::peers {
class Wire;
}
namespace warren::storage {
class StoreHistory;
}

namespace warren::archive {

// The parts of the node that the archive uses. They outlive it.
struct Surroundings {
  cluster::Lanes& lanes;
  peers::Wire& wire;
  cluster::NodeStatus& node_status;
  DiskId disk;
  storage::StoreHistory& history;  // of that disk; on the catalog's reactor
  bucket::OpenBucket open_bucket;
  std::function<void(catalog::Command, Done<catalog::Outcome>)> define;  // on the catalog's reactor
};

struct StartOrder {
  std::string url;
  // Without a value, a running archive keeps its own, and a new one gets 7 days and 1 second.
  std::optional<Milliseconds> keep, interval;
};

// The result of reading all objects of the newest moment at a URL.
struct VerifiedMoment {
  std::string url, timeline;
  std::uint64_t time_ms = 0;
  bool has_passed = false;
};

class Archiver {
 public:
  Archiver(Config config, Surroundings around);
  ~Archiver();

  void start();  // once the lanes are loaded
  void stop();   // before the lanes stop
  // Waits for up to 3 s until a running archive has everything that is confirmed now.
  void await_last_moment(std::function<void()> done);

  // Starts an archive, or changes the one that runs at that URL. It fails unless every reachable
  // node can use the bucket. An operator's mistake is precondition_failed.
  void start_archive(StartOrder order, Done<void> done);
  // Awaits a last moment. The objects stay in the bucket. Fails with not_found if there is no
  // archive, and with precondition_failed if it has stopped one that may lack changes.
  void stop_archive(Done<void> done);
  // If that is the running archive, a failure is its problem until a verification passes.
  void on_verified(VerifiedMoment moment);
  Status status() const;  // of the whole cluster, as this node has last heard it; cheap

 private:
  class Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace warren::archive
