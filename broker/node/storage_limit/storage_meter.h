// StorageMeter: adds up the bytes that the vhosts with a storage limit store in the groups of one
// lane. It visits only their queues, a slice at a time. Owned by StorageWatch; lives on the lane's
// reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "proto/cluster.pb.h"

namespace warren {

class StorageMeter {
 public:
  StorageMeter(const cluster::Lanes& lanes, std::size_t index)
      : lanes_(lanes), lane_(lanes.at(index)) {}

  // Reports the groups that this node leads, and those of its replicas that know no leader.
  using Measured = std::function<void(std::vector<proto::GroupBytes>)>;
  void measure(Measured done);
  // Follows the lane's catalog. Without any limit, this frees the meter's memory.
  void update();

 private:
  struct Walk {
    std::vector<GroupId> groups;  // the last is being measured
    QueueId next;
    proto::GroupBytes row;
    std::map<std::string, std::uint64_t> bytes;  // by vhost
    std::vector<proto::GroupBytes> rows;
    Measured done;
  };

  void run_slice(const std::shared_ptr<Walk>& walk);
  // Measures at most `left` queues, and deducts them. Returns true at the end of the group.
  bool measure_queues(Walk& walk, const queue::Machine& machine, std::size_t& left) const;

  const cluster::Lanes& lanes_;
  cluster::Lane& lane_;
  std::shared_ptr<const catalog::Snapshot> catalog_;  // null without any limit
  std::set<std::string, std::less<>> vhosts_;
  std::map<std::pair<GroupId, QueueId>, const std::string*> queues_;  // with one of `vhosts_`
};

}  // namespace warren
