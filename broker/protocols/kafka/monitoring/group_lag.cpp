#include "broker/protocols/kafka/monitoring/group_lag.h"

#include <algorithm>
#include <utility>

namespace warren::kafka {

const inspect::LogState* find_state(StreamStates states, QueueId stream) {
  const auto found = std::ranges::lower_bound(states, stream, {}, &inspect::LogState::stream);
  return found != states.end() && found->stream == stream ? &*found : nullptr;
}

std::vector<QueueId> committed_streams(std::span<const GroupDescription> groups) {
  std::vector<QueueId> streams;
  for (const GroupDescription& group : groups)
    for (const CommittedOffset& offset : group.offsets)
      streams.push_back(offset.stream);
  std::ranges::sort(streams);
  streams.erase(std::ranges::unique(streams).begin(), streams.end());
  return streams;
}

std::vector<TopicLag> topic_lags(const GroupDescription& group, StreamStates states) {
  std::vector<TopicLag> lags;
  std::uint64_t reportable = 0;
  for (const CommittedOffset& offset : group.offsets) {
    if (offset.offset < 0) continue;  // clients treat it as no offset
    if (lags.empty() || lags.back().topic != offset.topic) {
      lags.push_back({offset.topic});
      reportable = 0;
    }
    TopicLag& lag = lags.back();
    const inspect::LogState* state = find_state(states, offset.stream);
    if (state == nullptr) {
      lag.is_known = false;
      continue;
    }
    const std::uint64_t records = state->lag_from(static_cast<std::uint64_t>(offset.offset));
    lag.records += records;
    if (state->behind_at != 0) reportable += records;
    lag.is_behind = lag.is_behind || state->is_behind(reportable);
  }
  return lags;
}

std::optional<std::uint64_t> total_lag(std::span<const TopicLag> lags) {
  if (lags.empty() || !std::ranges::all_of(lags, &TopicLag::is_known)) return std::nullopt;
  std::uint64_t total = 0;
  for (const TopicLag& lag : lags)
    total += lag.records;
  return total;
}

std::vector<GroupSummary> summarize_groups(std::vector<GroupDescription> groups,
                                           StreamStates states) {
  std::vector<GroupSummary> summaries;
  summaries.reserve(groups.size());
  for (GroupDescription& group : groups) {
    std::vector<TopicLag> lags = topic_lags(group, states);
    group.offsets = std::vector<CommittedOffset>();
    summaries.push_back({std::move(group), std::move(lags)});
  }
  return summaries;
}

}  // namespace warren::kafka
