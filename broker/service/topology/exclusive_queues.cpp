#include "broker/service/topology/exclusive_queues.h"

#include <utility>

#include "broker/service/audit/audit_log.h"

namespace warren::service {

void delete_queues(Definitions& definitions, const std::set<QueueId>& queues, bool if_unused,
                   const Done<void>& done) {
  struct Progress {
    std::size_t left = 1;
    Result<void> result;
  };
  const auto progress = std::make_shared<Progress>();
  const auto one_done = [progress, done](const Result<std::uint64_t>& deleted) {
    if (!deleted && deleted.error().scope() == ErrorScope::connection)
      progress->result = std::unexpected(deleted.error());
    if (--progress->left == 0) done(progress->result);
  };
  for (QueueId queue : queues) {
    ++progress->left;
    delete_queue_as_node(definitions, queue, if_unused, one_done);
  }
  one_done(0);
}

void ExclusiveQueues::declare(catalog::Command command, Declared done) {
  auto on_result = [self = shared_from_this(), command,
                    done = std::move(done)](Result<catalog::Outcome> result) {
    if (!result)
      self->take_back(command);
    else if (!result->error)
      self->take(result->queue);
    done(std::move(result));
  };
  definitions_.define(std::move(command), std::move(on_result));
}

void ExclusiveQueues::take(QueueId queue) {
  if (ended_)
    definitions_.delete_queue(queue, false, false, [](const Result<std::uint64_t>&) {});
  else
    queues_.insert(queue);
}

// The client is told that the declare failed, but the cluster may still apply it. Commands apply in
// order, so repeating the declare reveals the queue's id. If the session is gone, the node's next
// session starts without such queues.
void ExclusiveQueues::take_back(const catalog::Command& command) {
  definitions_.define(command,
                      [self = shared_from_this(), command](const Result<catalog::Outcome>& result) {
                        if (!result && result.error().code != ReplyCode::connection_forced)
                          self->take_back(command);
                        else if (result && !result->error)
                          self->definitions_.delete_queue(result->queue, false, false,
                                                          [](const Result<std::uint64_t>&) {});
                      });
}

// The queue is tracked until it is gone, so that end() repeats a deletion that has failed.
void ExclusiveQueues::remove(QueueId queue, const Done<void>& done) {
  delete_queues(definitions_, {queue}, false,
                [self = shared_from_this(), queue, done](const Result<void>& deleted) {
                  if (deleted) self->queues_.erase(queue);
                  done(deleted);
                });
}

void ExclusiveQueues::end(const Done<void>& done) {
  ended_ = true;
  delete_queues(definitions_, std::exchange(queues_, {}), false, done);
}

}  // namespace warren::service
