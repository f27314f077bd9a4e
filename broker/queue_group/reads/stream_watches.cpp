#include "broker/queue_group/reads/stream_watches.h"

#include <algorithm>

namespace warren::queue_group {

// A survey that names a stream repeatedly is listed once.
StreamWatches::Watch::Watch(StreamWatches& watches, std::shared_ptr<const LogSurvey> survey)
    : watches_(watches), survey_(std::move(survey)) {
  for (const SurveyedStream& asked : survey_->streams) {
    auto& watching = watches_.by_stream_[asked.stream.value];
    if (watching.empty() || watching.back() != this) watching.push_back(this);
  }
}

StreamWatches::Watch::~Watch() {
  for (const SurveyedStream& asked : survey_->streams) {
    const auto found = watches_.by_stream_.find(asked.stream.value);
    if (found == watches_.by_stream_.end()) continue;
    auto& watching = found->second;
    if (const auto own = std::ranges::find(watching, this); own != watching.end())
      watching.erase(own);
    if (watching.empty()) watches_.by_stream_.erase(found);
  }
}

void StreamWatches::wake(QueueId stream) {
  if (by_stream_.empty()) return;
  const auto found = by_stream_.find(stream.value);
  if (found == by_stream_.end()) return;
  for (Watch* watch : found->second)
    watch->is_woken_ = true;
  has_woken_ = true;
  by_stream_.erase(found);
}

}  // namespace warren::queue_group
