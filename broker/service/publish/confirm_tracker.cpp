#include "broker/service/publish/confirm_tracker.h"

#include <algorithm>
#include "broker/base/check.h"

namespace warren::service {

namespace {

PublishResult result_of_vote(ConfirmTracker::Vote vote, bool is_routed = true) {
  using Vote = ConfirmTracker::Vote;
  if (vote == Vote::yes && is_routed) return PublishResult::accepted;
  if (vote == Vote::yes || vote == Vote::gone) return PublishResult::unroutable;
  return vote == Vote::unknown ? PublishResult::unknown : PublishResult::refused;
}

}  // namespace

void ConfirmTracker::expect(PublishTag tag, std::size_t votes, bool is_routed) {
  if (votes < 2 && is_routed) return;
  CHECK(open_.empty() || open_.back().tag < tag, "publish {}", tag);
  open_.push_back({tag, static_cast<std::uint32_t>(votes), is_routed});
}

std::optional<PublishResult> ConfirmTracker::count(PublishTag tag, Vote vote) {
  if (open_.empty() || tag < open_.front().tag) return result_of_vote(vote);
  // Tags are usually dense.
  const std::uint64_t guess = tag - open_.front().tag;
  const auto at =
      guess < open_.size() && open_[guess].tag == tag
          ? open_.nth(guess)
          : std::partition_point(
                open_.begin(), open_.end(), [tag](const Open& one) { return one.tag < tag; });
  if (at == open_.end() || at->tag != tag) return result_of_vote(vote);
  at->highest = std::max(at->highest, vote);
  if (--at->missing > 0) return std::nullopt;
  const PublishResult result = result_of_vote(at->highest, at->is_routed);
  while (!open_.empty() && open_.front().missing == 0)
    open_.pop_front();
  return result;
}

}  // namespace warren::service
