// NodeArchive: this node's archive::Archiver and its verifier, for the HTTP API and the metrics,
// which open before the node has a cluster. Owned by Node, and destroyed after the reactors have
// stopped. start() and stop() are for the main thread, and the other functions for any thread.
#pragma once

#include <atomic>
#include <memory>

#include "broker/archive/archiver.h"
#include "broker/metrics/pause_meter.h"
#include "broker/node/backup/archive_verifier.h"
#include "broker/protocols/http/backup/archive_control.h"

namespace warren {

namespace service {
class Backend;
}

class NodeArchive final : public http::ArchiveControl {
 public:
  NodeArchive(bucket::OpenBucket open_bucket, cluster::NodeStatus& node_status);

  // Call it once the lanes are loaded. The arguments outlive this.
  void start(service::Backend& backend, peers::Wire& wire, DiskId disk,
             storage::StoreHistory& history);
  void stop();  // before the lanes stop
  metrics::Pauses pauses() const { return pauses_.pauses(); }

  Result<archive::Status> status() const override;
  void start_archive(archive::StartOrder order, Done<void> done) override;
  void stop_archive(Done<void> done) override;
  Result<http::Verification> start_verification(std::string url,
                                                std::optional<std::uint64_t> until_ms) override {
    return verifier_.start(std::move(url), until_ms);
  }
  std::optional<http::Verification> latest_verification() const override {
    return verifier_.latest();
  }
  bool cancel_verification() override { return verifier_.cancel(); }

 private:
  const bucket::OpenBucket open_bucket_;
  cluster::NodeStatus& node_status_;
  metrics::PauseMeter pauses_;
  std::unique_ptr<archive::Archiver> archiver_;
  std::atomic<bool> is_running_{false};  // other threads use archiver_ only after they see this
  ArchiveVerifier verifier_;
};

}  // namespace warren
