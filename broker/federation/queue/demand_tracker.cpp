#include "broker/federation/queue/demand_tracker.h"

#include <chrono>
#include <utility>

#include "broker/catalog/snapshot.h"

namespace warren::federation {

namespace {

// A leader answers at once for a queue that has left its group, which this node may not know yet.
constexpr std::chrono::milliseconds unchanged_demand_interval{100};

}  // namespace

DemandTracker::DemandTracker(const LinkSpec& spec, const LinkContext& context,
                             std::function<void()> on_change)
    : catalog_(context.catalog),
      await_demand_(context.await_demand),
      on_change_(std::move(on_change)),
      question_{.queue = spec.queue_id, .max_ready = spec.upstream.prefetch},
      timer_(context.executor) {}

void DemandTracker::ask() {
  asked_at_ = Time::clock::now();
  const auto snapshot = catalog_();
  const catalog::QueueInfo* info = snapshot->queue(question_.queue);
  // The queue has been deleted, and the node is about to remove its link.
  if (info == nullptr) return on_answer(false);
  await_demand_(info->group, question_, [weak = weak_from_this()](const Result<bool>& answer) {
    if (const auto self = weak.lock()) self->on_answer(answer);
  });
}

// One failure is not reported, because a question that waits during an election may time out.
void DemandTracker::on_answer(const Result<bool>& answer) {
  const bool wants = answer.value_or(false);
  const bool has_turned = std::exchange(question_.is_consuming, wants) != wants;
  const bool failed_before = std::exchange(has_failed_, !answer);
  const std::string problem = !answer && failed_before ? answer.error().text : std::string();
  if (std::exchange(problem_, problem) != problem || has_turned) on_change_();
  if (has_turned) return ask();
  timer_.expires_at(asked_at_ + unchanged_demand_interval);
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    if (const auto self = weak.lock(); self && !cancelled) self->ask();
  });
}

}  // namespace warren::federation
