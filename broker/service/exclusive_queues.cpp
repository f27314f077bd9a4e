#include "broker/service/exclusive_queues.h"

#include <utility>

namespace warren::service {

void ExclusiveQueues::declare(catalog::DeclareQueue command, Declared done) {
  definitions_.define(command, [self = shared_from_this(), command,
                                done = std::move(done)](Result<catalog::Outcome> result) {
    if (!result)
      self->take_back(command);
    else if (!result->error)
      self->take(result->queue);
    done(std::move(result));
  });
}

void ExclusiveQueues::take(QueueId queue) {
  if (ended_)
    definitions_.delete_queue(queue, false, false, [](const Result<std::uint64_t>&) {});
  else
    queues_.insert(queue);
}

// The client is told that it failed, and the cluster may do it yet. What is asked later is done
// later: the same declare again says which queue it is. Without a session the node's next one
// begins without such queues.
void ExclusiveQueues::take_back(const catalog::DeclareQueue& command) {
  definitions_.define(command,
                      [self = shared_from_this(), command](const Result<catalog::Outcome>& result) {
                        if (!result && result.error().code != ReplyCode::connection_forced)
                          self->take_back(command);
                        else if (result && !result->error)
                          self->definitions_.delete_queue(result->queue, false, false,
                                                          [](const Result<std::uint64_t>&) {});
                      });
}

void ExclusiveQueues::end(std::function<void()> done) {
  ended_ = true;
  auto left = std::make_shared<std::size_t>(1);
  auto one_done = [left, done = std::move(done)] {
    if (--*left == 0) done();
  };
  for (QueueId queue : std::exchange(queues_, {})) {
    ++*left;
    definitions_.delete_queue(queue, false, false,
                              [one_done](const Result<std::uint64_t>&) { one_done(); });
  }
  one_done();
}

}  // namespace warren::service
