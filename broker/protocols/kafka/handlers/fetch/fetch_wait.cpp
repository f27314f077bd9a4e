#include "broker/protocols/kafka/handlers/fetch/fetch_wait.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace warren::kafka {

namespace {

// A survey outlasts its request by this much, so that it is cancelled and not answered in vain.
constexpr Milliseconds survey_overhang{200};
// A change that is not announced, such as a resume just before the survey, is seen after this time.
constexpr Milliseconds longest_survey_wait{3000};
// While changes do not satisfy the request, a group is surveyed at most this often.
constexpr Milliseconds survey_interval{5};

}  // namespace

FetchWait::FetchWait(runtime::Scheduler& reactor, service::Log& log, LateGroups& late_groups,
                     PartitionStates& states, const Terms& terms, std::function<void()> on_due)
    : reactor_(reactor),
      log_(log),
      late_groups_(late_groups),
      states_(states),
      terms_(terms),
      on_due_(std::move(on_due)),
      began_(reactor.now()),
      timer_(reactor) {
  for (std::size_t step = 0; step < states_.size(); ++step) {
    const std::size_t index = (terms_.start + step) % states_.size();
    if (states_[index].has_failed())
      has_error_ = true;
    else
      groups_[states_[index].group].partitions.push_back(index);
  }
  for (auto& [id, group] : groups_)
    survey(id, group, Milliseconds(0));
  timer_.start(groups_.empty() ? Milliseconds(0) : busy_fetch_patience, [this] { decide(); });
}

void FetchWait::survey(GroupId id, Group& group, Milliseconds wait) {
  service::LogSurvey request{
      .group = id, .max_bytes = std::max(terms_.max_bytes, 1u), .wait = wait};
  request.streams.reserve(group.partitions.size());
  for (const std::size_t index : group.partitions) {
    const PartitionState& state = states_[index];
    const FetchPosition& position = terms_.positions[index];
    request.streams.push_back({state.stream, position.offset,
                               std::min(position.max_bytes, terms_.max_bytes),
                               state.extent ? state.extent->end : Ordinal()});
  }
  group.survey = log_.survey(
      std::move(request),
      [this, &group](const Result<service::LogExtents>& extents) { on_survey(group, extents); });
}

void FetchWait::on_survey(Group& group, const Result<service::LogExtents>& extents) {
  group.survey = {};
  if (!extents || extents->size() != group.partitions.size()) {
    has_error_ = true;
    return decide();
  }
  if (std::exchange(group.has_answered, true)) group.rests_until = reactor_.now() + survey_interval;
  for (std::size_t i = 0; i < extents->size(); ++i) {
    const std::size_t index = group.partitions[i];
    PartitionState& state = states_[index];
    if (state.has_failed()) continue;
    state.extent = (*extents)[i];
    state.error = fetch_error(terms_.positions[index].offset, *state.extent);
  }
  sum_up(group);
  decide();
}

void FetchWait::sum_up(Group& group) const {
  group.progress = {};
  for (const std::size_t index : group.partitions)
    group.progress.add(states_[index], terms_.positions[index].offset);
}

void FetchWait::on_states_changed() {
  if (!on_due_) return;
  for (auto& [id, group] : groups_)
    sum_up(group);
  decide();
}

void FetchWait::stop_waiting() {
  terms_.max_wait = Milliseconds(0);
  if (on_due_) decide();
}

void FetchWait::decide() {
  FetchProgress progress{.is_urgent = has_error_};
  for (const auto& [id, group] : groups_) {
    progress.add(group.progress);
    progress.awaits_group |= !group.has_answered && group.survey && !late_groups_.contains(id);
  }
  const BootTime now = reactor_.now();
  const BootTime due = began_ + progress.due_after(terms_.min_bytes, terms_.max_wait);
  if (now >= due) {
    stop();
    for (const auto& [id, group] : groups_)
      if (!group.has_answered) late_groups_.add(id);
    return std::exchange(on_due_, nullptr)();
  }
  // Usually the other groups answer at once, and no survey has to wait.
  const BootTime watch_from = progress.awaits_group ? began_ + busy_fetch_patience : now;
  const bool wants_more =
      !progress.is_urgent && (progress.bytes == 0 || !progress.is_enough(terms_.min_bytes));
  BootTime next = due;
  for (auto& [id, group] : groups_) {
    if (group.survey || !wants_more) continue;
    const BootTime from = std::max(watch_from, group.rests_until);
    if (now < from)
      next = std::min(next, from);
    else
      survey(id, group,
             std::min(std::chrono::ceil<Milliseconds>(due - now) + survey_overhang,
                      longest_survey_wait));
  }
  timer_.start(next - now, [this] { decide(); });
}

void FetchWait::stop() {
  timer_.cancel();
  for (auto& [id, group] : groups_)
    if (group.survey) log_.cancel(std::exchange(group.survey, {}));
}

}  // namespace warren::kafka
