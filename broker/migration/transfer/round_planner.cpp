#include "broker/migration/transfer/round_planner.h"

#include <algorithm>
#include <map>

#include "broker/migration/mqtt/mqtt_sessions.h"

namespace warren::migration {

namespace {

// The first read counts as a delivery, and so does an interruption of the second.
constexpr std::uint64_t least_limit_for_two_reads = 2;

}  // namespace

asio::awaitable<Outcome<>> RoundPlanner::plan(Worker& worker, const std::vector<Queue>& queues,
                                              const Routes& routes, Verify verify) {
  for (const Queue& queue : queues) {
    const QueueState state = state_.of(queue);
    state_.result.left += state.is_full;
    if (state_.stopped || state.failed || state.is_full || must_wait(queue, routes) ||
        (state.deferred && routes.unbound))
      continue;
    const auto status = co_await inspect_queue(worker.engine.source(), queue.name);
    if (!status) co_return fault("the source: {}", status.error());
    if (status->refusal == 0)
      plan_task(queue, *status, verify);
    else if (status->refusal == 403 || (status->refusal == 404 && !is_gone(*status)))
      state_.skip_queue(queue, status->reason);
    else if (!is_gone(*status))
      state_.add_discrepancy(queue, {"it cannot be counted: " + status->reason});
  }
  merge_session_tasks();
  co_return Outcome<>();
}

asio::awaitable<Outcome<>> RoundPlanner::check_auto_delete(Worker& worker,
                                                           std::vector<Queue> queues) {
  for (const Queue& queue : queues) {
    const auto status = co_await inspect_queue(worker.engine.source(), queue.name);
    if (!status) co_return fault("the source: {}", status.error());
    if (status->messages > 0) warn_about_auto_delete(queue);
  }
  co_return Outcome<>();
}

void RoundPlanner::plan_task(const Queue& queue, const QueueStatus& status, Verify verify) {
  if (state_.of(queue).is_unreadable) return state_.add_unreadable_stream(queue);
  const std::uint64_t read =
      queue.stream ? state_.checkpoint.stream_position(queue).value_or(StreamPosition()).next : 0;
  const Task task{queue, status.messages - std::min(status.messages, read), status.consumers,
                  verify, status.messages};
  if (!task.is_probe() && !may_read(queue)) return;
  state_.progress.waiting += task.messages;
  if (!task.is_probe()) return tasks_.push_back(task);
  if (verify == Verify::no) return;
  if (verify == Verify::nothing_left && !queue.listed_messages)
    return state_.add_discrepancy(
        queue, {"it cannot be counted: the source's HTTP API lists no message count for it"});
  if (queue.listed_messages > 0u)
    return state_.add_discrepancy(
        queue, {fmt::format("the source lists {} messages that are not ready. They may "
                            "be unacknowledged or delayed, or the queue has no leader",
                            *queue.listed_messages)});
  if (!state_.options.from_rabbitmq || !queue.quorum) return;
  if (queue.in_minority)
    return state_.add_discrepancy(
        queue, {"it cannot be counted: a majority of its replicas is not online"});
  tasks_.push_back(task);
}

// Reports what a queue with messages would lose, before it is read. Returns whether to read it.
bool RoundPlanner::may_read(const Queue& queue) {
  if (state_.has_links() && queue.auto_delete) warn_about_auto_delete(queue);
  if (!state_.is_read_twice(queue) || state_.is_read_over_mqtt(queue) ||
      queue.delivery_limit.value_or(UINT64_MAX) >= least_limit_for_two_reads)
    return true;
  state_.skip_queue(queue,
                    fmt::format("its delivery limit of {} lets each message be read only once. "
                                "Name its publishers' protocol with --read-as",
                                *queue.delivery_limit));
  return false;
}

// One connection reads both queues of a session.
void RoundPlanner::merge_session_tasks() {
  std::map<const MqttSession*, std::size_t> positions;
  for (Task& task : std::exchange(tasks_, {})) {
    if (state_.is_read_over_mqtt(task.queue) && !task.is_probe()) {
      const auto [first, is_new] = positions.emplace(task.queue.session.get(), tasks_.size());
      if (!is_new) tasks_[first->second].messages += task.messages;
      if (!is_new) continue;
    }
    tasks_.push_back(std::move(task));
  }
}

void RoundPlanner::warn_about_auto_delete(const Queue& queue) const {
  state_.options.warn(fmt::format(
      "{} is an auto-delete queue, which can only be read over AMQP 0-9-1. Messages that were "
      "published over AMQP 1.0 keep only the properties that this protocol has",
      name_of(queue)));
}

}  // namespace warren::migration
