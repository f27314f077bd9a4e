#include "broker/service/log/cleaner/cleaning_backlog.h"

#include <algorithm>
#include <utility>

namespace warren::service {

namespace {

constexpr unsigned max_cleaning_delay_doublings = 6;
constexpr Milliseconds late_cleaning_report{2000};  // a busy leader's report may be this late

}  // namespace

void CleaningBacklog::add(QueueId stream, BootTime now) {
  if (const auto failure = failures_.find(stream); failure != failures_.end()) {
    failure->second.reported_at = now;
    if (now < failure->second.retry_at) return;
  }
  if (waiting_.insert(stream).second) order_.push_back(stream);
}

std::optional<QueueId> CleaningBacklog::take() {
  if (order_.empty()) return std::nullopt;
  const QueueId stream = order_.front();
  order_.pop_front();
  waiting_.erase(stream);
  return stream;
}

bool CleaningBacklog::on_failed(QueueId stream, std::string problem, BootTime now) {
  if (waiting_.erase(stream) != 0) std::erase(order_, stream);
  Failure& failure = failures_[stream];
  failure.problem = std::move(problem);
  failure.retry_at = now + interval_ * (1 << std::min(failure.count, max_cleaning_delay_doublings));
  failure.reported_at = now;
  return ++failure.count == stuck_failures;
}

bool CleaningBacklog::forget(QueueId stream) {
  const auto failure = failures_.extract(stream);
  return failure && failure.mapped().count >= stuck_failures;
}

void CleaningBacklog::expire(BootTime now) {
  std::erase_if(failures_, [&](const auto& failure) {
    return now > failure.second.reported_at + 2 * interval_ + late_cleaning_report;
  });
}

std::size_t CleaningBacklog::stuck_streams() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      failures_, [](const auto& failure) { return failure.second.count >= stuck_failures; }));
}

std::string CleaningBacklog::problem() const {
  for (const auto& [stream, failure] : failures_)
    if (failure.count >= stuck_failures) return failure.problem;
  return "";
}

}  // namespace warren::service
