// ShovelBacklog: watches one of the source's shovels until it has forwarded all that its successor
// does not get. Create it when the successor runs. Calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "broker/migration/handover/context.h"
#include "broker/migration/handover/shovel_survey.h"

namespace warren::migration {

class ShovelBacklog {
 public:
  // Looks once. `status` is the shovel's current one at the source.
  Outcome<bool> is_forwarded(const HandoverContext& context, const SourceShovel& one,
                             const json::value& status);

 private:
  using Clock = std::chrono::steady_clock;

  bool has_empty_remote_queue(const HandoverContext& context, const SourceShovel& one);
  Outcome<bool> is_idle(const HandoverContext& context, const SourceShovel& one,
                        const json::value& status);
  Outcome<bool> has_empty_queue(const Api& source, const SourceShovel& one);

  std::optional<std::uint64_t> forwarded_;
  Clock::time_point created_ = Clock::now(), idle_since_, next_probe_;
  std::set<std::string> emptied_;  // the queues that were empty at some look
};

}  // namespace warren::migration
