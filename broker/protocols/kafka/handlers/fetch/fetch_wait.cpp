#include "broker/protocols/kafka/handlers/fetch/fetch_wait.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

namespace warren::kafka {

namespace {

// A survey outlasts its request by this much, so that it is cancelled and not answered in vain.
constexpr Milliseconds survey_overhang{200};
// A change that is not announced, such as a resume just before the survey, is seen after this time.
constexpr Milliseconds longest_survey_wait{3000};
// While changes do not satisfy the request, a group is surveyed at most this often.
constexpr Milliseconds survey_interval{5};
// A survey that is unanswered for this long may have no leader, so its silence means nothing.
constexpr Milliseconds overdue_survey = longest_survey_wait + Milliseconds(500);
// A delivery repeats the survey of its section, but a busy consumer repeats those of all sections.
constexpr std::size_t min_section_partitions = 32, max_group_sections = 4;
// Another node keeps a cancelled survey until its time is over, so only a stable set keeps any.
constexpr std::uint64_t stable_fetch_requests = 8;

}  // namespace

FetchWait::FetchWait(runtime::Scheduler& reactor, service::Log& log, LateGroups& late_groups,
                     PartitionStates& states, std::span<const FetchPosition> positions)
    : reactor_(reactor),
      log_(log),
      late_groups_(late_groups),
      states_(states),
      positions_(positions),
      timer_(reactor) {}

// Many requests have no successor with the same partitions, so the first prepares nothing for one.
void FetchWait::begin(const Terms& terms, std::function<void()> on_due) {
  const bool has_same_surveys =
      terms_.max_bytes == terms.max_bytes && terms_.isolation == terms.isolation;
  terms_ = terms;
  on_due_ = std::move(on_due);
  began_ = reactor_.now();
  has_error_ = false;
  if (++requests_ == 1 || requests_ == stable_fetch_requests)
    divide(requests_ == 1 ? 1 : max_group_sections);
  bool awaits_answer = false;
  for (Section& section : sections_) {
    if (section.survey && keeps_surveys() && has_same_surveys &&
        began_ < section.surveyed_at + overdue_survey)
      continue;
    restart(section);
    awaits_answer = true;
  }
  timer_.start(awaits_answer ? busy_fetch_patience : Milliseconds(0), [this] { decide(); });
}

// REQUIRES: no survey is under way.
void FetchWait::divide(std::size_t sections_per_group) {
  std::map<GroupId, std::vector<std::size_t>> groups;
  for (std::size_t index = 0; index < states_.size(); ++index)
    if (states_[index].has_failed())
      has_error_ = true;
    else
      groups[states_[index].group].push_back(index);
  sections_.clear();
  section_of_.resize(states_.size());
  for (const auto& [group, partitions] : groups) {
    const std::size_t size =
        std::max(min_section_partitions, (partitions.size() / sections_per_group) + 1);
    sections_.push_back({group});
    for (const std::size_t index : partitions) {
      if (sections_.back().partitions.size() == size) sections_.push_back({group});
      sections_.back().partitions.push_back(index);
      section_of_[index] = static_cast<std::uint32_t>(sections_.size() - 1);
    }
  }
}

// A request that does not wait would miss a confirmed record whose survey is just being answered.
bool FetchWait::keeps_surveys() const {
  return requests_ >= stable_fetch_requests && terms_.max_wait > Milliseconds(0) &&
         terms_.min_bytes > 0 && !has_error_;
}

void FetchWait::on_moved(std::size_t partition) {
  if (!sections_.empty()) cancel_survey(sections_[section_of_[partition]]);
}

void FetchWait::restart(Section& section) {
  cancel_survey(section);
  section = {section.group, std::move(section.partitions)};
  const auto turn_of = [this](std::size_t index) {
    return wrap_around(index + states_.size() - terms_.start, states_.size());
  };
  std::ranges::rotate(section.partitions,
                      std::ranges::min_element(section.partitions, {}, turn_of));
  for (const std::size_t index : section.partitions)
    states_[index].extent.reset();
  survey(section, Milliseconds(0));
}

void FetchWait::cancel_survey(Section& section) {
  if (section.survey) log_.cancel(std::exchange(section.survey, {}));
}

void FetchWait::survey(Section& section, Milliseconds wait) {
  section.surveyed_at = reactor_.now();
  service::LogSurvey request{.group = section.group,
                             .max_bytes = std::max(terms_.max_bytes, 1u),
                             .wait = wait,
                             .isolation = terms_.isolation};
  request.streams.reserve(section.partitions.size());
  for (const std::size_t index : section.partitions) {
    const PartitionState& state = states_[index];
    const FetchPosition& position = positions_[index];
    request.streams.push_back(
        {state.stream, position.offset, std::min(position.max_bytes, terms_.max_bytes),
         state.extent ? state.extent->end : Ordinal(), state.extent ? state.extent->unstable : 0});
  }
  section.survey =
      log_.survey(std::move(request), [this, &section](const Result<service::LogExtents>& extents) {
        on_survey(section, extents);
      });
}

void FetchWait::on_survey(Section& section, const Result<service::LogExtents>& extents) {
  section.survey = {};
  if (!is_waiting()) return;
  if (!extents || extents->size() != section.partitions.size()) {
    has_error_ = true;
    return decide();
  }
  if (std::exchange(section.has_answered, true))
    section.rests_until = reactor_.now() + survey_interval;
  for (std::size_t i = 0; i < extents->size(); ++i) {
    const std::size_t index = section.partitions[i];
    PartitionState& state = states_[index];
    if (state.has_failed()) continue;
    state.extent = (*extents)[i];
    state.isolation = terms_.isolation;
    state.error = fetch_error(positions_[index].offset, *state.extent);
  }
  sum_up(section);
  decide();
}

void FetchWait::sum_up(Section& section) const {
  section.progress = {};
  section.is_idle = true;
  for (const std::size_t index : section.partitions) {
    const PartitionState& state = states_[index];
    section.progress.add(state, positions_[index].offset);
    section.is_idle &=
        !state.has_failed() && state.extent && state.readable_end() <= positions_[index].offset;
  }
}

void FetchWait::on_states_changed() {
  if (!on_due_) return;
  for (Section& section : sections_)
    sum_up(section);
  decide();
}

void FetchWait::stop_waiting() {
  terms_.max_wait = Milliseconds(0);
  if (on_due_) decide();
}

void FetchWait::decide() {
  FetchProgress progress{.is_urgent = has_error_};
  for (const Section& section : sections_) {
    progress.add(section.progress);
    progress.awaits_group |=
        !section.has_answered && section.survey && !late_groups_.contains(section.group);
  }
  const BootTime now = reactor_.now();
  const BootTime due = began_ + progress.due_after(terms_.min_bytes, terms_.max_wait);
  if (now >= due) return finish();
  // Usually the other groups answer at once, and no survey has to wait.
  const BootTime watch_from = progress.awaits_group ? began_ + busy_fetch_patience : now;
  const bool wants_more =
      !progress.is_urgent && (progress.bytes == 0 || !progress.is_enough(terms_.min_bytes));
  BootTime next = due;
  for (Section& section : sections_) {
    if (section.survey || !wants_more) continue;
    const BootTime from = std::max(watch_from, section.rests_until);
    if (now < from)
      next = std::min(next, from);
    else if (section.is_idle && keeps_surveys())
      survey(section, longest_survey_wait);
    else
      survey(section, std::min(std::chrono::ceil<Milliseconds>(due - now) + survey_overhang,
                               longest_survey_wait));
  }
  timer_.start(next - now, [this] { decide(); });
}

void FetchWait::finish() {
  timer_.cancel();
  for (Section& section : sections_) {
    if (!section.is_idle || !keeps_surveys())
      cancel_survey(section);
    else if (!section.survey)
      survey(section, longest_survey_wait);
    if (!section.has_answered) late_groups_.add(section.group);
  }
  std::exchange(on_due_, nullptr)();
}

void FetchWait::cancel() {
  on_due_ = nullptr;
  timer_.cancel();
  for (Section& section : sections_)
    cancel_survey(section);
}

}  // namespace warren::kafka
