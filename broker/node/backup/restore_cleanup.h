// RestoreCleanup: finds what an interrupted restore has left in the catalog. Every node has one, so
// several may delete the same thing. docs/internals/decisions/0038-resuming-a-restore.md. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"

namespace warren {

class RestoreCleanup {
 public:
  static constexpr std::chrono::seconds lease_timeout{10};  // five renewals
  static constexpr std::chrono::days journal_lifetime{7};

  struct Deletion {
    std::string subject;  // for the log; unique among the deletions
    catalog::Command command;
  };
  // Call it periodically. A deletion that has failed is returned again later.
  std::vector<Deletion> due(const catalog::Snapshot& catalog, BootTime now, std::uint64_t wall_ms);

 private:
  std::string lease_value_;
  BootTime lease_renewed_{0};
  std::optional<BootTime> journals_checked_;
};

}  // namespace warren
