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
  explicit TransferPause(const Options& options);
  ~TransferPause();

  // Waits while another backup has paused transfers. REQUIRES: called once.
  Checked<> begin();
  // True if the pause has lasted since begin().
  Checked<bool> has_lasted() const;

 private:
  const Options& options_;
  const std::string path_;
  std::promise<void> stop_;
  std::thread renewer_;
};

}  // namespace warren::ctl::backup
