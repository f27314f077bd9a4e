// TransferPause: keeps the cluster from finishing dead-lettering, shovelling and moves, for as long
// as this object lives. A thread of its own renews the pause, so it soon ends if the process dies.
#pragma once

#include <future>
#include <string>
#include <thread>

#include "broker/ctl/backup/cluster_api.h"

namespace warren::ctl::backup {

class TransferPause {
 public:
  // `trims` pauses Kafka's DeleteRecords instead. It has only begin() and has_lasted().
  enum class Scope : bool { transfers, trims };
  explicit TransferPause(const Options& options, Scope scope = Scope::transfers);
  ~TransferPause();

  // Both wait while another backup has paused transfers. REQUIRES: each is called once.
  // Transfers that are under way still finish, until begin().
  Checked<> stop_new_transfers();
  Checked<> begin();
  // True if the pause has lasted since begin().
  Checked<bool> has_lasted() const;
  // Makes one attempt to renew or announce the pause, which needs the node and the catalog's
  // quorum.
  bool is_cluster_available();

 private:
  const Options& options_;
  const std::string path_;
  std::promise<void> stop_;
  std::thread renewer_;
  bool exists_ = false;
};

}  // namespace warren::ctl::backup
