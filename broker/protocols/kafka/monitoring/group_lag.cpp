#include "broker/protocols/kafka/monitoring/group_lag.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/catalog/topics/topic_directory.h"

namespace warren::kafka {

const inspect::LogState* find_state(StreamStates states, QueueId stream) {
  const auto found = std::ranges::lower_bound(states, stream, {}, &inspect::LogState::stream);
  return found != states.end() && found->stream == stream ? &*found : nullptr;
}

std::optional<std::vector<AssignedTopic>> assignment_of(const GroupDescription& group,
                                                        const MemberDescription& member) {
  if (group.protocol_type != consumer_protocol_type || !group.has_assignments())
    return std::nullopt;
  return assigned_topics(member.assignment);
}

void for_each_position(const catalog::Snapshot& catalog, const GroupDescription& group,
                       const std::function<void(const GroupPosition&)>& visit) {
  std::map<std::string, std::map<std::int32_t, const CommittedOffset*>> topics;
  for (const CommittedOffset& offset : group.offsets)
    if (offset.offset >= 0)  // clients treat any other as no offset
      topics[offset.topic][offset.partition] = &offset;
  if (topics.empty()) return;
  for (const MemberDescription& member : group.members)
    for (const AssignedTopic& assigned :
         assignment_of(group, member).value_or(std::vector<AssignedTopic>()))
      if (!assigned.partitions.empty()) topics.try_emplace(assigned.topic);
  for (const auto& [name, offsets] : topics) {
    for (const auto& [number, offset] : offsets)
      visit({name, number, offset->stream, offset});
    const auto topic = catalog::find_topic(catalog, group.vhost, name);
    if (!topic) continue;
    for (std::int32_t number = 0; std::cmp_less(number, topic->partition_count()); ++number)
      if (const catalog::QueueInfo* stream = topic->partition(number);
          stream != nullptr && !offsets.contains(number))
        visit({name, number, stream->id});
  }
}

std::vector<QueueId> streams_of_groups(const catalog::Snapshot& catalog,
                                       std::span<const GroupDescription> groups) {
  std::set<QueueId> streams;
  for (const GroupDescription& group : groups)
    for_each_position(catalog, group, [&](const GroupPosition& at) { streams.insert(at.stream); });
  return {streams.begin(), streams.end()};
}

std::vector<TopicLag> topic_lags(const catalog::Snapshot& catalog, const GroupDescription& group,
                                 StreamStates states) {
  std::vector<TopicLag> lags;
  std::uint64_t reportable = 0;
  for_each_position(catalog, group, [&](const GroupPosition& position) {
    if (lags.empty() || lags.back().topic != position.topic) {
      lags.push_back({std::string(position.topic)});
      reportable = 0;
    }
    TopicLag& lag = lags.back();
    const inspect::LogState* state = find_state(states, position.stream);
    if (state == nullptr) {
      lag.is_known = false;
      return;
    }
    const std::uint64_t records = position.lag_in(*state);
    lag.records += records;
    if (state->behind_at != 0) reportable += records;
    lag.is_behind = lag.is_behind || state->is_behind(reportable);
  });
  return lags;
}

std::optional<std::uint64_t> total_lag(std::span<const TopicLag> lags) {
  if (lags.empty() || !std::ranges::all_of(lags, &TopicLag::is_known)) return std::nullopt;
  std::uint64_t total = 0;
  for (const TopicLag& lag : lags)
    total += lag.records;
  return total;
}

std::vector<GroupSummary> summarize_groups(const catalog::Snapshot& catalog,
                                           std::vector<GroupDescription> groups,
                                           StreamStates states) {
  std::vector<GroupSummary> summaries;
  summaries.reserve(groups.size());
  for (GroupDescription& group : groups) {
    std::vector<TopicLag> lags = topic_lags(catalog, group, states);
    group.members = std::vector<MemberDescription>();
    group.offsets = std::vector<CommittedOffset>();
    summaries.push_back({std::move(group), std::move(lags)});
  }
  return summaries;
}

}  // namespace warren::kafka
