// The input and the result of Groups::commit(). Plain values.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "broker/queue/client_command.h"

namespace warren::service {

// Each group's commands form one batch, and so one log entry (Groups::submit_whole).
using GroupCommands = std::vector<std::pair<GroupId, std::vector<queue::ClientCommand>>>;

// A handful of groups: a scan beats a map.
inline std::vector<queue::ClientCommand>& commands_of(GroupCommands& commands, GroupId group) {
  for (auto& [id, list] : commands)
    if (id == group) return list;
  return commands.emplace_back(group, std::vector<queue::ClientCommand>()).second;
}

enum class CommitState : std::uint8_t {
  committed,
  rolled_back,  // nothing is published, and the messages that it settled are requeued
  unknown       // one of the two, now or later; the client must be disconnected
};

struct CommitResult {
  CommitState state = CommitState::committed;
  std::string reason;  // unless committed
};

using OnCommit = std::function<void(const CommitResult&)>;

}  // namespace warren::service
