// ShovelBacklog: watches one of the source's shovels until it has forwarded all that its successor
// does not get. Create it when the successor runs. Calls block.
#pragma once

#include <chrono>
#include <set>
#include <string>

#include "broker/migration/handover/context.h"
#include "broker/migration/handover/shovel_survey.h"

namespace warren::migration {

class ShovelBacklog {
 public:
  // Looks once.
  Outcome<bool> is_forwarded(const HandoverContext& context, const SourceShovel& one);

 private:
  using Clock = std::chrono::steady_clock;

  bool has_empty_remote_queue(const HandoverContext& context, const SourceShovel& one);
  Outcome<bool> has_empty_queue(const Api& source, const SourceShovel& one);

  Clock::time_point next_probe_;
  std::set<std::string> emptied_;  // the queues that were empty at some look
};

}  // namespace warren::migration
