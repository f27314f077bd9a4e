#include "broker/protocols/kafka/handlers/fetch/redirect_history.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/topics/topic_directory.h"

namespace warren::kafka {

namespace {

// Longer than any pause, and than clients wait for a node that does not answer.
constexpr Milliseconds redirect_lifetime{600'000}, redirect_sweep_interval{60'000};
// A consumer that stays is redirected soon after its pause. If that takes longer, it had left.
constexpr Milliseconds redirect_due_within{30'000};

}  // namespace

bool RedirectHistory::admits(QueueId stream, Ordinal offset, BootTime now) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return streams_.size() < catalog::max_topic_partitions;
  Redirect& last = found->second;
  if (!std::exchange(last.has_returned, true)) {
    last.since = now;
    last.pause = offset == last.offset ? std::clamp(2 * last.pause, first_pause, longest_pause)
                                       : Milliseconds(0);
  }
  return now >= last.since + last.pause;
}

void RedirectHistory::note_redirect(QueueId stream, Ordinal offset, BootTime now) {
  Redirect& last = streams_[stream];
  const bool has_stayed = now < last.since + last.pause + redirect_due_within;
  last = {.offset = offset, .pause = has_stayed ? last.pause : Milliseconds(0), .since = now};
}

void RedirectHistory::forget_old(BootTime now) {
  if (now < next_sweep_) return;
  next_sweep_ = now + redirect_sweep_interval;
  std::erase_if(streams_,
                [now](const auto& one) { return now >= one.second.since + redirect_lifetime; });
}

}  // namespace warren::kafka
