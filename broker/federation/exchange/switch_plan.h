// The steps that give a link one upstream exchange with exactly its bindings. An exchange is
// deleted only while the other has every binding, so a crash after any step leaves no gap. The plan
// depends only on which exchanges exist. Pure: any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/federation/exchange/upstream_names.h"

namespace warren::federation {

struct SwitchStep {
  // `create` and `adopt` both end with the queue and all bindings bound. An adopted exchange exists
  // already, and keeps its arguments and its other bindings.
  enum class Action : std::uint8_t { create, adopt, remove };

  Action action = Action::create;
  Letter letter = Letter::b;

  bool operator==(const SwitchStep&) const = default;
};

struct ExistingExchanges {
  bool has_a = false, has_b = false;
};

// For a link that has just connected, and so does not know which bindings are stale.
std::vector<SwitchStep> plan_switch(ExistingExchanges existing);

// For a link that has finished a switch, and then found something missing. It keeps a single
// exchange, because two links that share a queue would otherwise replace each other's for ever.
std::vector<SwitchStep> plan_repair(ExistingExchanges existing);

}  // namespace warren::federation
