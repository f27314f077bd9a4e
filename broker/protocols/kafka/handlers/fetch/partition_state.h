// PartitionState: what is known about one partition of a request that reads. Plain value.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "broker/catalog/topics/leader_epochs.h"
#include "broker/protocols/kafka/codec/error_code.h"
#include "broker/queue_group/reads/log_survey.h"

namespace warren::kafka {

// Every client repeats a request after this error. Java's consumer fails a Fetch that has
// leader_not_available.
inline constexpr ErrorCode partition_unavailable = ErrorCode::not_leader_or_follower;

struct PartitionState {
  QueueId stream{};  // unset if there is no such partition
  GroupId group{};
  ErrorCode error = ErrorCode::none;
  bool is_paused = false;  // according to this node's catalog
  std::optional<queue_group::LogExtent> extent{};
  std::string_view missing_from{};  // without a stream: the topic's name in the request
  catalog::LeaderEpochs epochs{};

  bool has_failed() const { return error != ErrorCode::none; }
};

// In the order of their request.
using PartitionStates = std::vector<PartitionState>;

}  // namespace warren::kafka
