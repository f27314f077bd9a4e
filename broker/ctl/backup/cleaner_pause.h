// CleanerPause: asks the cleaner of compacted topics to rest for as long as this object lives. A
// thread of its own renews the request, which ends some seconds after the last renewal. It may also
// end if the cluster is unavailable, so the caller must check afterwards that nothing was cleaned.
#pragma once

#include <future>
#include <thread>

#include "broker/ctl/backup/cluster_api.h"

namespace warren::ctl::backup {

class CleanerPause {
 public:
  explicit CleanerPause(const Options& options) : options_(options) {}
  ~CleanerPause();

  enum class Scope : bool { all, only_regrouping };
  Checked<> begin(Scope scope);  // REQUIRES: it is called once

 private:
  const Options& options_;
  std::promise<void> stop_;
  std::thread renewer_;
};

}  // namespace warren::ctl::backup
