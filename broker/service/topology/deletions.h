// Deletions: drives a queue's deletion from the seal in its group to its removal from the catalog,
// retrying if needed. One per reactor; lives on it.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "broker/runtime/timer.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

class Deletions final : private GroupSink {
 public:
  Deletions(runtime::Scheduler& reactor, Groups& groups, Definitions& definitions,
            Milliseconds time_limit);

  // As Definitions::delete_queue. The seal's origin is ignored.
  void start(queue::Seal seal, Done<std::uint64_t> done);
  // Deletes a sealed queue from the catalog. Until then, a declare of its name hits the seal.
  void finish(QueueId queue);
  // The same after a second, if the queue still exists then.
  void finish_later(QueueId queue);

 private:
  struct Sealing {
    QueueId queue;
    std::string name;  // with its vhost, for the text of an error
    Done<std::uint64_t> done;
    std::unique_ptr<runtime::Timer> time_limit;
  };

  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_sealed(std::uint64_t tag, queue::Outcome outcome);

  runtime::Scheduler& reactor_;
  Groups& groups_;
  Definitions& definitions_;
  const Milliseconds time_limit_;
  GroupKey key_;
  std::uint64_t last_tag_ = 0;
  std::map<std::uint64_t, Sealing> sealing_;
  std::set<QueueId> unfinished_;  // to be retried: there was no leader
  runtime::Timer retry_;
  std::map<QueueId, runtime::Timer> postponed_;
};

}  // namespace warren::service
