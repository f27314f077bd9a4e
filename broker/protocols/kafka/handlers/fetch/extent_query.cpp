#include "broker/protocols/kafka/handlers/fetch/extent_query.h"

#include <map>
#include <utility>

#include "broker/protocols/kafka/handlers/fetch/partition_lookup.h"

namespace warren::kafka {

namespace {

// A leader answers one survey within a turn, and finding times visits many rows of each stream.
constexpr std::size_t max_surveyed_streams = 4096, max_timed_streams = 32;
// This outlasts an election after a node has frozen.
constexpr Milliseconds extent_patience{3000};

}  // namespace

ExtentQuery::ExtentQuery(ConnectionContext& context)
    : context_(context),
      log_(context.node().log()),
      late_groups_(context.part<LateGroups>()),
      timer_(context.node().reactor()) {}

void ExtentQuery::start(PartitionStates states, bool finds_times, Then then) {
  then_ = std::move(then);
  const auto on_checked = [this, finds_times](PartitionStates checked) {
    states_ = std::move(checked);
    survey(finds_times);
  };
  check_readable(context_, std::move(states), on_checked, Right::inspect);
}

void ExtentQuery::survey(bool finds_times) {
  const std::size_t limit = finds_times ? max_timed_streams : max_surveyed_streams;
  std::map<GroupId, std::size_t> open_batches;
  for (std::size_t index = 0; index < states_.size(); ++index) {
    const PartitionState& state = states_[index];
    if (state.has_failed() || late_groups_.contains(state.group)) continue;
    const auto [open, is_new] = open_batches.try_emplace(state.group);
    if (is_new || batches_[open->second].partitions.size() == limit) {
      open->second = batches_.size();
      batches_.push_back({state.group});
    }
    batches_[open->second].partitions.push_back(index);
  }
  unanswered_ = batches_.size();
  if (unanswered_ == 0) return finish();
  for (Batch& batch : batches_) {
    service::LogSurvey request{
        .group = batch.group, .is_confirmed = true, .finds_times = finds_times};
    for (const std::size_t index : batch.partitions)
      request.streams.push_back({states_[index].stream});
    batch.survey = log_.survey(
        std::move(request),
        [this, &batch](const Result<service::LogExtents>& extents) { on_survey(batch, extents); });
  }
  timer_.start(extent_patience, [this] { finish(); });
}

void ExtentQuery::on_survey(Batch& batch, const Result<service::LogExtents>& extents) {
  batch.survey = {};
  if (extents && extents->size() == batch.partitions.size())
    for (std::size_t i = 0; i < extents->size(); ++i)
      states_[batch.partitions[i]].extent = (*extents)[i];
  if (--unanswered_ == 0) finish();
}

void ExtentQuery::finish() {
  for (const Batch& batch : batches_)
    if (batch.survey) late_groups_.add(batch.group);
  cancel();
  for (PartitionState& state : states_) {
    if (!state.extent && !state.has_failed()) state.error = partition_unavailable;
    if (state.extent && state.extent->is_deleted)
      state.error = ErrorCode::unknown_topic_or_partition;
  }
  std::exchange(then_, nullptr)(std::exchange(states_, {}));
}

void ExtentQuery::cancel() {
  timer_.cancel();
  for (const Batch& batch : std::exchange(batches_, {}))
    if (batch.survey) log_.cancel(batch.survey);
}

}  // namespace warren::kafka
