#include "broker/migration/transfer/round_planner.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>

#include "broker/migration/mqtt/mqtt_sessions.h"
#include "broker/shovel/amqp10/link.h"

namespace warren::migration {

asio::awaitable<Outcome<>> RoundPlanner::plan(Worker& worker, const std::vector<Queue>& queues,
                                              const Routes& routes, Verify verify) {
  for (const Queue& queue : queues) {
    if (queue.expires && !routes.direct_enqueue && !state_.stopped && !state_.of(queue).failed)
      co_await renew_expiry(worker, queue);
    const QueueState state = state_.of(queue);
    LedgerRow& row = state_.row_of(queue);
    state_.result.left += state.is_full;
    if (state.is_full)
      state_.add_left_behind(queue, row.at_source.value_or(0) + row.saved,
                             {"the destination refuses them"});
    if (state_.stopped || state.failed || state.is_full || must_wait(queue, routes) ||
        (state.deferred && routes.unbound))
      continue;
    // RabbitMQ would not answer for a minute.
    if (queue.is_down && state_.options.from_rabbitmq) {
      state_.add_discrepancy(queue, {"its node is down at the source"});
      continue;
    }
    const auto status = co_await inspect_queue(worker.engine.source(), queue.name);
    if (!status) co_return fault("{}: the source: {}", name_of(queue), status.error());
    if (row.saved > 0) tasks_.push_back({queue, row.saved, 0, verify, 0, true});
    if (is_gone(*status))
      row.on_deleted_at_source();
    else if (status->refusal == 0)
      plan_task(queue, *status, verify);
    else if (status->refusal == 403 || status->refusal == 404)
      state_.skip_queue(queue, status->reason);
    else
      state_.add_discrepancy(queue, {"it cannot be counted: " + status->reason});
  }
  merge_session_tasks();
  co_return Outcome<>();
}

// At a RabbitMQ, a passive declaration restarts the expiry of a classic queue. A quorum queue needs
// a consumer.
asio::awaitable<void> RoundPlanner::renew_expiry(Worker& worker, const Queue& queue) {
  constexpr std::uint64_t hour_ms = 3'600'000;
  const auto there = co_await inspect_queue(worker.engine.destination(), queue.name);
  // The clients of these queues delete them.
  if (!there || queue.auto_delete || queue.will_key || mqtt_client_of(queue.name)) co_return;
  if (is_gone(*there))
    co_return state_.skip_queue(queue,
                                "it has expired or was deleted at the destination, with its "
                                "bindings and any messages. Run the command again to create it");
  const shovel::Clock::time_point now = shovel::Clock::now();
  if (!queue.quorum || there->consumers > 0 || now < state_.of(queue).next_renewal) co_return;
  state_.of(queue).next_renewal =
      now + std::chrono::milliseconds(std::min({hour_ms, queue.expires_ms.value_or(hour_ms),
                                                queue.policy_expires_ms.value_or(hour_ms)}) /
                                      4);
  if (const Outcome<> renewed = co_await consume_nothing(worker, queue); !renewed)
    state_.options.warn(
        fmt::format("{} can expire at the destination until it has a consumer there: {}",
                    name_of(queue), renewed.error()));
}

// Only AMQP 1.0 has consumers without credit.
asio::awaitable<Outcome<>> RoundPlanner::consume_nothing(Worker& worker, const Queue& queue) {
  if (!state_.options.to_rabbitmq_4)
    co_return fault("this command can prevent that only in RabbitMQ 4");
  const auto link = std::make_unique<shovel::Link>(
      worker.engine.shared_event(), worker.engine.allowance(), migration_name, std::nullopt);
  Outcome<> done = co_await link->open(state_.options.to);
  if (done) done = co_await link->subscribe({.queue = queue.name, .limit = 0});
  if (done) done = co_await link->reopen();
  co_await link->disconnect();
  co_return done;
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
  LedgerRow& row = state_.row_of(queue);
  row.at_source = status.messages > 0 ? status.messages : queue.listed_messages.value_or(0);
  row.waiting = 0;
  row.may_expire = queue.expires && !queue.auto_delete && !queue.session && !queue.will_key;
  row.has_other_exits |= status.consumers > 0 && row.outstanding() > 0;
  // A discrepancy or a failure in this round revokes it.
  row.is_verified = verify == Verify::nothing_left && (queue.stream || task.is_probe());
  state_.result.has_consumers[queue.name] = status.consumers > 0;
  if (!task.is_probe() && (!may_read(queue) || waits_for_consumers(task))) return;
  state_.progress.waiting += task.messages;
  // A queue could expire at the source while the others are read.
  if (!task.is_probe()) return queue.expires ? tasks_.push_front(task) : tasks_.push_back(task);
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
  // Only a leader counts consumers, so the probe is not needed then.
  if (status.consumers == 0) tasks_.push_back(task);
}

// A connected MQTT client takes its messages itself, and RabbitMQ drops those that it is sent again
// at QoS 0.
bool RoundPlanner::waits_for_consumers(const Task& task) {
  const std::string_view reason = state_.reason_to_wait(task.queue);
  if (task.consumers == 0 || (reason.empty() && !task.queue.session)) return false;
  if (!task.queue.session) state_.row_of(task.queue).waiting = task.messages;
  if (task.verify == Verify::nothing_left)
    state_.add_left_behind(task.queue, task.messages, {"it has consumers at the source"});
  else if (!task.queue.session)
    state_.options.warn(
        fmt::format("{}: its messages move when its consumers have left the source, because {}",
                    name_of(task.queue), reason));
  return true;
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
    if (state_.is_read_over_mqtt(task.queue) && !task.is_probe() && !task.is_saved) {
      const auto [first, is_new] = positions.emplace(task.queue.session.get(), tasks_.size());
      if (!is_new) tasks_[first->second].messages += task.messages;
      if (!is_new && task.verify == Verify::nothing_left)
        state_.add_discrepancy(task.queue, {"it is still receiving messages at the source"});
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
