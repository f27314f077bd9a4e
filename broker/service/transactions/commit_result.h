// The input and the result of Groups::commit(). Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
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

inline void append_commands(GroupCommands& commands, const GroupCommands& more) {
  for (const auto& [group, list] : more)
    for (const queue::ClientCommand& command : list)
      commands_of(commands, group).push_back(command);
}

// Estimates the cost of the publishes, including their fan-out.
inline std::size_t published_bytes(const GroupCommands& commands) {
  constexpr std::size_t bytes_per_queue = 128;
  std::size_t bytes = 0;
  for (const auto& [group, list] : commands)
    for (const queue::ClientCommand& command : list)
      if (const auto* publish = std::get_if<queue::Publish>(&command))
        bytes += publish->content.size() + publish->queues.size() * bytes_per_queue;
  return bytes;
}

// Independent messages share a commit up to this size, so that its entries delay no other client.
constexpr std::size_t shared_commit_bytes = 512u << 10;

struct CommitOptions {
  // A refused publish fails only itself and the settles; see queue::TransactionStep. REQUIRES:
  // level 4, and that at most one group gets prepared or restored messages, or decisions on them.
  bool allows_partial = false;
  bool is_partial = false;  // from the start. REQUIRES: allows_partial
  // The commit does not wait for the transient queues of an unreachable node, whose messages are
  // held. It still waits for a node on which it settles messages.
  bool skips_hosts = false;
  // The same even if the commit settles messages there, and the decision is not kept for that node.
  bool skips_unreachable = false;
  bool skips_full = false;  // a full queue misses its message instead of refusing the commit
  // If not 0, a commit across groups waits while such commits of this reactor have that many
  // unfinished items in one of its groups.
  std::uint64_t window_items = 0;
  std::optional<Milliseconds> time_limit;  // instead of the publish timeout
};

enum class CommitState : std::uint8_t {
  committed,
  rolled_back,  // nothing is published, and the messages that it settled are requeued
  unknown       // one of the two, now or later; the client must be disconnected
};

struct CommitResult {
  CommitState state = CommitState::committed;
  std::string reason;                                                   // unless committed
  queue::TransactionRefusal refusal = queue::TransactionRefusal::none;  // if a group refused it
  // Committed without its refused publishes. The messages that it settled are requeued.
  bool is_partial = false;
};

using OnCommit = std::function<void(const CommitResult&)>;

}  // namespace warren::service
