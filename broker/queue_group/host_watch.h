// HostWatch: decides whether the node of a local group is out of reach. It stays so until it
// answers again: a mere path may lead to a node that still hangs. Owned by SessionCommands; pure.
#pragma once

#include <algorithm>
#include <utility>

#include "broker/queue_group/session_config.h"

namespace warren::queue_group {

class HostWatch {
 public:
  using Phase = session::ClientStream::Phase;

  // The host has said something, or has owed nothing until now.
  void on_word(BootTime now) { silent_since_ = now; }

  // While it owes an answer, each turn. `lost`: the verdict until now.
  bool is_lost(bool lost, Phase phase, const SessionConfig& config, BootTime now) {
    // This node hung: what the host has said meanwhile is still to be read.
    if (now - std::exchange(looked_, now) >= config.without_path) silent_since_ = now;
    if (phase != Phase::disconnected) had_path_ = now;
    return now - std::max(had_path_, silent_since_) >= config.without_path ||
           now - silent_since_ >= config.without_word || (lost && phase != Phase::flowing);
  }

 private:
  BootTime looked_{}, silent_since_{}, had_path_{};
};

}  // namespace warren::queue_group
