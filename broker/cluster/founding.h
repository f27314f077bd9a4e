// Founding: finds or founds this node's cluster, as formation.h decides, and writes it into the
// store. It runs on the main thread before any lane, and answers other nodes for the node's life.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>

#include "broker/base/result.h"
#include "broker/cluster/member_config.h"
#include "broker/cluster/standing.h"
#include "broker/peers/questions.h"
#include "storage/database.h"
#include "storage/identity.h"

namespace warren::cluster {

std::uint64_t draw_cluster_id();

class Founding {
 public:
  // The store, the wire and the standing outlive it.
  Founding(const MemberConfig& config, storage::Database& database, storage::Identity& identity,
           peers::Wire& wire, Standing& standing);

  // Returns once the store belongs to a cluster, or `keep_trying`, asked now and then, is false.
  // `caller`: as peers::Credentials has it.
  Result<Belonging> find_or_found(const std::function<bool()>& keep_trying,
                                  const std::function<std::string()>& caller);
  // The store belongs to the recovered cluster from its next start on. False: the order is for
  // another cluster.
  bool adopt(const catalog::Recover& order);

 private:
  Belonging belonging() const;
  proto::ProbeReply on_probe() const;
  proto::FoundReply on_found(const proto::FoundRequest& request);
  std::map<std::string, ProbeAnswer> probe_round(const std::string& caller);
  void found(const FoundCluster& step);
  Result<void> join(const JoinCluster& how);
  void adopt(const proto::FoundRequest& founding);
  void adopt(const proto::FoundRequest& founding, std::uint32_t node, std::uint64_t assigned);

  const MemberConfig config_;
  storage::Database& database_;
  storage::Identity& identity_;
  peers::Wire& wire_;
  Standing& standing_;
  Formation formation_;
  std::vector<peers::PeerAddress> told_addresses_;  // by the cluster that it joined
  mutable std::mutex mutex_;                        // of the identity
  std::condition_variable adopted_;
};

}  // namespace warren::cluster
