// CatchUpWatch: sets the rate at which this node receives replicas, and publishes in NodeStatus how
// many bytes and seconds remain. It queries the leaders only for replicas that are behind, and
// answers such queries of other nodes. Lives on the catalog's lane.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/cluster/catch_up/time_left.h"
#include "broker/cluster/lane/lanes.h"
#include "broker/cluster/lane/snapshot_installs.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/peers/wire.h"
#include "broker/runtime/timer.h"
#include "proto/cluster.pb.h"

namespace warren::cluster {

class CatchUpWatch {
 public:
  // All of them outlive it.
  struct Parts {
    const Lanes& lanes;
    peers::Wire& wire;
    NodeStatus& node_status;
    SnapshotInstalls& installs;
  };

  explicit CatchUpWatch(Parts parts);

  // Any thread.
  void start();
  void stop();

 private:
  auto& reactor() const { return with_.lanes.of(catalog_group_id).reactor(); }
  void look();
  void ask_leaders(const std::vector<proto::ReplicaBehind>& behind);
  void on_replies(std::size_t groups, const std::vector<proto::MissingBytesReply>& replies);
  void end_round(std::optional<std::uint64_t> bytes, std::optional<std::uint64_t> seconds);

  const Parts with_;
  runtime::Timer timer_;
  inspect::CatchUpState state_;
  TimeLeft time_left_;
  bool is_asking_ = false;
};

}  // namespace warren::cluster
