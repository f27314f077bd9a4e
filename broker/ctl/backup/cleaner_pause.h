// CleanerPause: asks the cleaner of compacted topics to rest for as long as this object lives. A
// thread of its own renews the request, which ends some seconds after the last renewal. It may also
// end if the cluster is unavailable, so the caller must check afterwards that nothing was cleaned.
#pragma once

#include <cstdint>
#include <future>
#include <thread>

#include "broker/ctl/backup/cluster_api.h"

namespace warren::ctl::backup {

class CleanerPause {
 public:
  explicit CleanerPause(const Options& options) : options_(options) {}
  ~CleanerPause();

  // `only_trims` pauses Kafka's DeleteRecords instead, and ends with this object.
  enum class Scope : std::uint8_t { all, only_regrouping, only_trims };
  Checked<> begin(Scope scope);  // REQUIRES: it is called once

 private:
  const Options& options_;
  Scope scope_ = Scope::all;
  std::promise<void> stop_;
  std::thread renewer_;
};

}  // namespace warren::ctl::backup
