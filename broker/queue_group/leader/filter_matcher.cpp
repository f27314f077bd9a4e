#include "broker/queue_group/leader/filter_matcher.h"

#include <utility>

namespace warren::queue_group {

FilterMatcher::FilterMatcher(Contents& contents, const LedGroup& group,
                             const queue::Consumer& consumer)
    : contents_(contents), group_(group) {
  if (auto parsed = selector::Expression::load(consumer.filter)) filter_ = *std::move(parsed);
}

// Returns null if `most` reads are already in progress. Each completed read triggers another poll.
std::shared_ptr<const Wanted> FilterMatcher::read(EntryIndex entry, std::size_t most) {
  if (const auto known = reading_.find(entry); known != reading_.end()) return known->second;
  if (contents_.reading() >= most && contents_.needs_reading(entry)) return nullptr;
  auto wanted = contents_.want(entry);
  if (!wanted->arrived) reading_[entry] = wanted;
  return wanted;
}

queue::Choice FilterMatcher::choose(MessageId message) {
  if (!filter_) return queue::Choice::no;
  reading_.erase(reading_.begin(), reading_.lower_bound(message.entry));
  const auto wanted = read(message.entry, group_.config.reads);
  if (!wanted || !wanted->arrived) return queue::Choice::unread;
  const queue::Content* content = wanted->at(message.slot);
  if (content == nullptr) return queue::Choice::no;
  const selector::Candidate candidate{content->properties, content->native, group_.wall_time.value};
  return filter_->matches(candidate) ? queue::Choice::yes : queue::Choice::no;
}

// Read-ahead uses at most half of the reads, leaving the rest for deliveries.
void FilterMatcher::expect(MessageId message) {
  read(message.entry, group_.config.reads / 2);
}

}  // namespace warren::queue_group
