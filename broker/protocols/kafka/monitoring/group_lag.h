// The lag of a Kafka group: how many records follow its committed offsets. Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/inspect/log/log_state.h"
#include "broker/protocols/kafka/groups/group_description.h"

namespace warren::kafka {

// Sorted by stream, as the Inspector lists them. A stream whose leader did not answer has none.
using StreamStates = std::span<const inspect::LogState>;

const inspect::LogState* find_state(StreamStates states, QueueId stream);

// The streams in which these groups have offsets, each once.
std::vector<QueueId> committed_streams(std::span<const GroupDescription> groups);

// The sum over those partitions of a topic in which the group has committed an offset.
struct TopicLag {
  std::string topic;
  std::uint64_t records = 0;  // only a lower bound unless `is_known`
  bool is_known = true;
  bool is_behind = false;  // paused and ignored streams do not count for this

  bool operator==(const TopicLag&) const = default;
};

// Sorted by topic.
std::vector<TopicLag> topic_lags(const GroupDescription& group, StreamStates states);
// Returns nothing if there is no lag to add up, or if one of them is unknown.
std::optional<std::uint64_t> total_lag(std::span<const TopicLag> lags);

struct GroupSummary {
  GroupDescription group;  // without its offsets
  std::vector<TopicLag> lags;
};

std::vector<GroupSummary> summarize_groups(std::vector<GroupDescription> groups,
                                           StreamStates states);

}  // namespace warren::kafka
