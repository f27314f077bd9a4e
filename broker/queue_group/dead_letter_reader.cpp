#include "broker/queue_group/dead_letter_reader.h"

#include <utility>

#include "broker/queue_group/annotated_content.h"

namespace warren::queue_group {

namespace {

bool is_waiting(const LedGroup& group, const DeadLetterFeed::Next& next) {
  const auto* there = group.machine().dead_letters().next(next.queue, next.letter.number);
  return there != nullptr && there->number == next.letter.number;
}

}  // namespace

// Dead letters use at most half of the reads, leaving the rest for consumers.
bool DeadLetterReader::may_read() const {
  const std::size_t reads = group_.config.reads / 2;
  return letters_.size() < reads && contents_.reading() < reads;
}

bool DeadLetterReader::turn(BootTime now) {
  while (may_read()) {
    auto next = feed_.take(now);
    if (!next) break;
    auto wanted = contents_.want(next->letter.message.entry);
    letters_.push_back({std::move(*next), std::move(wanted)});
  }
  LettersDue due;
  for (; !letters_.empty() && letters_.front().wanted->arrived; letters_.pop_front()) {
    const DeadLetterFeed::Next& next = letters_.front().next;
    if (auto job = job_of(letters_.front()))
      due.letters.push_back(*std::move(job));
    else
      feed_.on_answer({next.queue, next.letter.number, is_waiting(group_, next), next.reached,
                       next.reached.empty()},
                      now);
  }
  if (!due.letters.empty()) group_.tell(std::move(due));
  return may_read() && feed_.has_due(now);
}

// Returns nullopt if the dead letter was purged during the read, or if its content is lost (see
// Deliveries::lost), in which case it is discarded.
std::optional<DeadLetterJob> DeadLetterReader::job_of(const Pending& pending) const {
  const auto& [queue, letter, reached] = pending.next;
  const queue::DeadLetters& all = group_.machine().dead_letters();
  const queue::Content* stored = pending.wanted->at(letter.message.slot);
  if (!is_waiting(group_, pending.next) || stored == nullptr) return std::nullopt;
  const auto* parts = group_.machine().large_bodies().parts_of(letter.message);
  if (stored->size() == 0 && letter.size != 0 && parts == nullptr) return std::nullopt;  // trimmed
  DeadLetterJob job;
  job.queue = queue;
  job.number = letter.number;
  job.reason = letter.reason;
  job.died = group_.ports.wall_offset().to_wall(letter.died);
  job.reached = reached;
  queue::Content content = *stored;
  if (letter.reason == queue::DeathReason::undecided) {
    content.body = {};  // only a query to the publisher: the message is not routed
  } else {
    job.route = all.find(queue)->route;
    if (parts != nullptr) job.parts = *parts;
    annotate(content, group_.machine().annotations().find(queue, letter.message));
  }
  // Copy the content: the job may wait, and must not keep the whole log entry in memory.
  job.content = queue::own_copy(content);
  return job;
}

}  // namespace warren::queue_group
