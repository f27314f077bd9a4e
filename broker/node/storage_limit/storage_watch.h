// StorageWatch: while any vhost has a storage limit, it asks all nodes what such vhosts store, and
// renews this node's allowances. It also answers the other nodes. Owned by Node; runs on the
// reactor of the first lane. docs/internals/decisions/0045-pauses-and-storage-limits.md.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "broker/cluster/lane/lanes.h"
#include "broker/node/storage_limit/storage_ledger.h"
#include "broker/node/storage_limit/storage_meter.h"
#include "broker/peers/queries.h"
#include "broker/peers/wire.h"
#include "broker/runtime/timer.h"

namespace warren {

class StorageWatch {
 public:
  // These outlive the watch, which is destroyed after the reactors have stopped.
  struct Parts {
    const cluster::Lanes& lanes;
    peers::Wire& wire;
    const cluster::NodeStatus& node_status;
    std::shared_ptr<service::StorageAccounts> accounts;
  };

  // The constructor and stop() may be called on any thread.
  explicit StorageWatch(Parts parts);
  void stop();

 private:
  runtime::Scheduler& reactor() const { return with_.lanes.at(0).reactor(); }
  void answer(const peers::Respond<peers::StoredBytes>& respond);
  void on_request();
  void begin_round();
  void end_round(const StorageRound& round);
  void withhold_unused_steps(service::StorageAccounts::Allowances& allowances);
  void log_full_vhosts(const service::StorageAccounts::Allowances& allowances);

  const Parts with_;
  std::deque<StorageMeter> meters_;  // one for each lane
  StorageLedger ledger_;
  runtime::Timer timer_;  // inactive during a round, and after stop()
  BootTime next_round_from_{0};
  bool had_limits_ = false, is_stopped_ = false;
  bool is_requested_ = false;                      // since the last round ended
  std::map<std::string, std::uint64_t> admitted_;  // by vhost, when the last round ended
  std::map<std::string, BootTime> logged_at_;      // by vhost
};

}  // namespace warren
