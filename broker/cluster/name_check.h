// NameCheck: asks who answers under a node's name before the catalog's leader registers a claimant
// (name_claim.h). Owned by Cluster, whose pending calls it shares; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "broker/catalog/definitions.h"
#include "broker/peers/pending_calls.h"
#include "proto/cluster.grpc.pb.h"

namespace warren::cluster {

class NameCheck {
 public:
  // `calls` outlives it.
  explicit NameCheck(PendingCalls& calls);

  // Of this process; other nodes are told it with its name and disk.
  std::uint64_t process() const { return process_; }

  // `done` comes once, within about a second, on any thread: how `request` is refused, or nothing.
  // `known`: who has its name by the catalog.
  void ask(const catalog::NodeInfo& known, const proto::RegisterRequest& request,
           std::function<void(std::optional<proto::RegisterReply>)> done);

 private:
  PendingCalls& calls_;
  const std::uint64_t process_;
};

}  // namespace warren::cluster
