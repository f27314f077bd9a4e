#include "broker/service/topology/pause_queue.h"

#include <utility>

namespace warren::service {

namespace {

void await_pause(Definitions& definitions, Groups& groups, const catalog::Outcome& outcome,
                 const Done<catalog::Outcome>& done) {
  const catalog::QueueInfo* info = definitions.catalog()->queue(outcome.queue);
  if (info == nullptr) return done(outcome);
  const auto answered = [&definitions, &groups, outcome, done,
                         asked = info->group](const Result<queue::QueueCounts>& counts) {
    // The queue may have been deleted, or moved to another group.
    const catalog::QueueInfo* current = definitions.catalog()->queue(outcome.queue);
    if (current == nullptr || current->group != asked)
      return await_pause(definitions, groups, outcome, done);
    if (counts) return done(outcome);
    done(fail(ReplyCode::internal_error,
              "the change is recorded, and takes effect when the queue's leader has committed it, "
              "but " +
                  counts.error().text));
  };
  groups.ask(info->group, queue_group::Count{.queue = info->id, .awaits_pause = true}, answered);
}

}  // namespace

void pause_queue(Definitions& definitions, Groups& groups, catalog::PauseQueue command,
                 Done<catalog::Outcome> done) {
  definitions.define(std::move(command), [&definitions, &groups, done = std::move(done)](
                                             const Result<catalog::Outcome>& outcome) {
    if (!outcome || outcome->error) return done(outcome);
    await_pause(definitions, groups, *outcome, done);
  });
}

}  // namespace warren::service
