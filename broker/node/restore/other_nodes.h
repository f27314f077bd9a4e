// Keeps a restore from creating a rival of a running cluster, and empty nodes from bootstrapping
// one meanwhile. One thread, which is not a reactor.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/cluster/membership/member_config.h"
#include "broker/config/settings.h"
#include "broker/peers/queries.h"
#include "broker/tls/certificate_watch.h"
#include "storage/read_pool.h"

namespace warren {

namespace peers {
class Peers;
}

// Returns the address of a node whose cluster has `self` as a member, which has then lost its disk.
// Fails if a restore would create a rival. Pure.
Result<std::optional<std::string>> find_own_cluster(const cluster::MemberConfig& self,
                                                    std::span<const proto::ProbeReply> replies);

// The cluster port during a restore. It answers as a node that is not empty, and admits nobody.
class RestorePort {
 public:
  // The store and the pool outlive it.
  static Result<std::unique_ptr<RestorePort>> open(config::Settings settings,
                                                   storage::Database& store,
                                                   storage::ReadPool& pool);
  ~RestorePort();

  // Calls find_own_cluster() for the nodes that the settings name. It blocks for some seconds if
  // one of them is silent.
  Result<std::optional<std::string>> probe();
  // One of those that have not answered the last probe; empty if all have.
  const std::string& silent_node() const { return silent_node_; }

 private:
  RestorePort(config::Settings settings, DiskId disk);

  config::Settings settings_;
  const cluster::MemberConfig self_;
  tls::CertificateWatch certificates_;
  std::unique_ptr<peers::Peers> peers_;
  std::string silent_node_;
};

}  // namespace warren
