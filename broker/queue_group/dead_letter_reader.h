// DeadLetterReader: gives the letters that the feed chooses to the node, each with its content, in
// their order. service/dead_letter_worker sends them. A part of QueueLeader; pure.
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "broker/queue_group/contents.h"
#include "broker/queue_group/dead_letter_feed.h"

namespace warren::queue_group {

class DeadLetterReader {
 public:
  DeadLetterReader(const Led& group, Contents& contents)
      : group_(group),
        contents_(contents),
        feed_(group.machine().dead_letters(), group.config.dead_letters) {}

  DeadLetterFeed& feed() { return feed_; }
  const DeadLetterFeed& feed() const { return feed_; }
  bool turn(BootTime now);  // true: more is due at once

 private:
  struct Pending {
    DeadLetterFeed::Next next;
    std::shared_ptr<const Wanted> wanted;
  };

  bool may_read() const;
  std::optional<DeadLetterJob> job_of(const Pending& pending) const;

  const Led& group_;
  Contents& contents_;
  DeadLetterFeed feed_;
  std::deque<Pending> letters_;  // the first may wait for its content
};

}  // namespace warren::queue_group
