// PartitionState: what is known about one partition of a request that reads. Plain value.
#pragma once

#include <cstdint>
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

// An unknown isolation level counts as read_committed.
inline queue_group::Isolation isolation_of(std::int8_t level) {
  using queue_group::Isolation;
  return level == 0 ? Isolation::uncommitted : Isolation::committed_with_markers;
}

struct PartitionState {
  QueueId stream{};  // unset if there is no such partition
  GroupId group{};
  ErrorCode error = ErrorCode::none;
  bool is_paused = false;  // according to this node's catalog
  std::optional<queue_group::LogExtent> extent{};
  std::string_view missing_from{};  // without a stream: the topic's name in the request
  catalog::LeaderEpochs epochs{};
  queue_group::Isolation isolation = queue_group::Isolation::uncommitted;  // of the request

  bool has_failed() const { return error != ErrorCode::none; }
  // REQUIRES: extent.
  Ordinal readable_end() const {
    return isolation == queue_group::Isolation::uncommitted ? extent->end : extent->stable();
  }
};

// In the order of their request.
using PartitionStates = std::vector<PartitionState>;

}  // namespace warren::kafka
