// The lag of a Kafka group: how many records of its topics it has yet to commit. Pure: any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/catalog/snapshot.h"
#include "broker/inspect/log/log_state.h"
#include "broker/protocols/kafka/groups/consumer_protocol.h"
#include "broker/protocols/kafka/groups/group_description.h"

namespace warren::kafka {

// Sorted by stream, as the Inspector lists them. A stream whose leader did not answer has none.
using StreamStates = std::span<const inspect::LogState>;

const inspect::LogState* find_state(StreamStates states, QueueId stream);

// What a group's lag needs.
inline constexpr GroupDetail lag_detail{.members = true, .offsets = true};

// Returns nothing unless the group consists of consumers, and has assignments.
std::optional<std::vector<AssignedTopic>> assignment_of(const GroupDescription& group,
                                                        const MemberDescription& member);

// A partition that counts towards a group's lag. It is valid during the visit.
struct GroupPosition {
  std::string_view topic;
  std::int32_t partition = 0;
  QueueId stream;
  const CommittedOffset* committed = nullptr;  // null: none of its records counts as read

  std::uint64_t lag_in(const inspect::LogState& state) const {
    return state.lag_from(committed != nullptr ? static_cast<std::uint64_t>(committed->offset) : 0);
  }
};

// Visits, topic by topic, every partition of the topics in which the group has an offset or an
// assignment. It visits none if the group has no offset at all, because some never commit.
void for_each_position(const catalog::Snapshot& catalog, const GroupDescription& group,
                       const std::function<void(const GroupPosition&)>& visit);
// The streams of those partitions, each once.
std::vector<QueueId> streams_of_groups(const catalog::Snapshot& catalog,
                                       std::span<const GroupDescription> groups);

// The sum over all partitions of a topic.
struct TopicLag {
  std::string topic;
  std::uint64_t records = 0;  // only a lower bound unless `is_known`
  bool is_known = true;
  bool is_behind = false;  // paused and ignored streams do not count for this

  bool operator==(const TopicLag&) const = default;
};

// Sorted by topic.
std::vector<TopicLag> topic_lags(const catalog::Snapshot& catalog, const GroupDescription& group,
                                 StreamStates states);
// Returns nothing if there is no lag to add up, or if one of them is unknown.
std::optional<std::uint64_t> total_lag(std::span<const TopicLag> lags);

struct GroupSummary {
  GroupDescription group;  // without its members and offsets
  std::vector<TopicLag> lags;
};

std::vector<GroupSummary> summarize_groups(const catalog::Snapshot& catalog,
                                           std::vector<GroupDescription> groups,
                                           StreamStates states);

}  // namespace warren::kafka
