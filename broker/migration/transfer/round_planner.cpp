#include "broker/migration/transfer/round_planner.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "broker/migration/mqtt/mqtt_sessions.h"
#include "broker/shovel/amqp10/link.h"

namespace warren::migration {

namespace {

constexpr std::chrono::seconds reader_check_pause{1};
constexpr std::string_view expired_at_destination =
    "it has expired or was deleted at the destination, with its bindings and any messages. Run the "
    "command again to create it";

}  // namespace

asio::awaitable<Outcome<>> RoundPlanner::plan(Worker& worker, const std::vector<Queue>& queues,
                                              const Routes& routes, Verify verify) {
  for (const Queue& queue : queues) {
    if (!is_forwarder_ && !state_.stopped && !state_.of(queue).failed)
      co_await renew_expiry(worker, queue, routes);
    if (follows_reader(queue) || needs_consumer(queue)) co_await look_for_reader(worker, queue);
    if (is_forwarder_ && !state_.of(queue).is_forwarded) continue;
    if (is_forwarder_ && state_.awaits_reader(queue) && state_.row_of(queue).saved == 0) continue;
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
    // Any of these messages may have a TTL of its own.
    if (status->messages > 0 && !queue.stream && !follows_reader(queue))
      co_await look_for_reader(worker, queue);
    if (status->refusal == 0) check_lateness(queue, *status);
    // The rounds count a forwarder's queue only until it has a reader.
    const bool may_move = state.is_forwarded == is_forwarder_;
    if (!may_move && !state_.awaits_reader(queue)) continue;
    if (row.saved > 0 && may_move) tasks_.push_back({queue, row.saved, 0, verify, 0, true});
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

asio::awaitable<void> RoundPlanner::look_for_reader(Worker& worker, const Queue& queue) {
  QueueState& state = state_.of(queue);
  bool& has_reader = state_.row_of(queue).readers.was_at_destination;
  if (has_reader || shovel::Clock::now() < state.next_reader_check) co_return;
  const auto there = co_await inspect_queue(worker.engine.destination(), queue.name);
  if (!there || shovel::Clock::now() < state.next_reader_check) co_return;
  has_reader |= there->consumers > 0;
  // The destination logs each refusal.
  if (there->refusal != 0) state.next_reader_check = shovel::Clock::now() + reader_check_pause;
}

// A queue can have dropped a message only if it was not empty for a whole TTL, or was full. A
// forwarder may have emptied it since, and its confirms may span two counts.
void RoundPlanner::check_lateness(const Queue& queue, const QueueStatus& status) {
  const std::uint64_t messages = status.messages;
  LedgerRow& row = state_.row_of(queue);
  QueueState& state = state_.of(queue);
  const auto waited =
      std::chrono::ceil<std::chrono::milliseconds>(shovel::Clock::now() - state.found_empty);
  const std::uint64_t ttl_ms =
      std::min(queue.ttl_ms.value_or(UINT64_MAX), row.own_ttl_ms.value_or(UINT64_MAX));
  const std::uint64_t held =
      messages + state.moved - std::exchange(state.moved_at_count, state.moved);
  const std::uint64_t places = std::min(queue.drop_length, queue.drop_bytes / state.largest_bytes);
  row.drops.was_late |=
      row.readers.was_at_destination && (std::cmp_greater(waited.count(), ttl_ms) ||
                                         (queue.drops_when_full && held > 0 && 2 * held >= places));
  if (messages == 0) state.found_empty = shovel::Clock::now();
  if (!state.unattended) {
    const auto pause = state_.checkpoint.time_since_interruption(queue.vhost);
    const bool was_alone = pause && status.consumers == 0;
    state.unattended = was_alone ? *pause : std::chrono::seconds(0);
    // The size of its messages is not known yet.
    row.drops.was_unattended = was_alone && queue.drops_when_full && messages > 0 &&
                               (messages >= queue.drop_length || queue.drop_bytes != UINT64_MAX);
  }
  row.drops.was_unattended |= std::cmp_greater(state.unattended->count(), ttl_ms);
}

// A passive declaration restarts the expiry of a classic queue. A quorum queue needs a consumer. At
// a Warren, ExpiryHold keeps all queues but those that delay messages.
asio::awaitable<void> RoundPlanner::renew_expiry(Worker& worker, const Queue& queue,
                                                 const Routes& routes) {
  constexpr std::uint64_t hour_ms = 3'600'000;
  if (!queue.expires || (routes.direct_enqueue && !(queue.can_delay() && follows_reader(queue))))
    co_return;
  const auto there = co_await inspect_queue(worker.engine.destination(), queue.name);
  // The clients of these queues delete them.
  if (!there || queue.auto_delete || queue.will_key || mqtt_client_of(queue.name)) co_return;
  state_.of(queue).is_missing = is_gone(*there);
  if (is_gone(*there) && !routes.direct_enqueue)
    state_.skip_queue(queue, std::string(expired_at_destination));
  if (is_gone(*there)) co_return;
  const shovel::Clock::time_point now = shovel::Clock::now();
  if (!queue.quorum || there->consumers > 0 || now < state_.of(queue).next_renewal) co_return;
  state_.of(queue).next_renewal =
      now + std::chrono::milliseconds(std::min({hour_ms, queue.expires_ms.value_or(hour_ms),
                                                queue.policy_expires_ms.value_or(hour_ms)}) /
                                      4);
  // This consumer is not the queue's reader.
  state_.of(queue).next_reader_check = shovel::Clock::time_point::max();
  const Outcome<> renewed = co_await consume_nothing(worker, queue, routes);
  state_.of(queue).next_reader_check = shovel::Clock::now() + reader_check_pause;
  if (!renewed)
    state_.options.warn(
        fmt::format("{} can expire at the destination until it has a consumer there: {}",
                    name_of(queue), renewed.error()));
}

// Only AMQP 1.0 has consumers without credit.
asio::awaitable<Outcome<>> RoundPlanner::consume_nothing(Worker& worker, const Queue& queue,
                                                         const Routes& routes) {
  if (!state_.options.to_rabbitmq_4 && !routes.direct_enqueue)
    co_return fault("this command can prevent that only in RabbitMQ 4");
  const auto link = std::make_unique<shovel::Link>(
      worker.engine.shared_event(), worker.engine.allowance(), migration_name, std::nullopt);
  Outcome<> done = co_await link->open(state_.options.to);
  if (done) done = co_await link->subscribe({.queue = queue.name, .limit = 0});
  if (done) done = co_await link->reopen();
  co_await link->disconnect();
  co_return done;
}

void RoundPlanner::plan_task(const Queue& queue, const QueueStatus& status, Verify verify) {
  if (state_.of(queue).is_unreadable) return state_.add_unreadable_stream(queue);
  const std::uint64_t read =
      queue.stream ? state_.checkpoint.stream_position(queue).value_or(StreamPosition()).next : 0;
  // Such a queue is never empty, because reading it causes further events.
  const bool is_last_read =
      queue.collects_events && verify == Verify::nothing_left && status.consumers == 0;
  if (is_last_read) verify = Verify::nothing_ready;
  const Task task{queue, status.messages - std::min(status.messages, read), status.consumers,
                  verify, status.messages};
  LedgerRow& row = state_.row_of(queue);
  row.at_source = status.messages > 0 ? status.messages : queue.listed_messages.value_or(0);
  row.waiting = 0;
  row.may_expire = queue.expires && !queue.auto_delete && !queue.session && !queue.will_key;
  row.has_other_exits |= status.consumers > 0 && row.outstanding() > 0;
  // A discrepancy or a failure in this round revokes it.
  row.is_verified =
      is_last_read || (verify == Verify::nothing_left && (queue.stream || task.is_probe()));
  row.readers.is_at_source = status.consumers > 0;
  // A quorum queue counts the migration's own consumer for a moment after its end.
  row.readers.was_at_source |= status.consumers > 0 && row.received + row.confirmed == 0;
  state_.result.has_consumers[{queue.vhost, queue.name}] = status.consumers > 0;
  if (!task.is_probe() && (!may_read(queue) || waits_for_consumers(task))) return;
  if (!task.is_probe() && state_.awaits_reader(queue)) {
    row.waiting = task.messages;
    return;
  }
  if (!task.is_probe() && state_.of(queue).is_missing)
    return state_.skip_queue(queue, std::string(expired_at_destination));
  if (!is_forwarder_) state_.progress.waiting += task.messages;
  // A queue could expire at the source while the others are read.
  if (!task.is_probe()) return queue.expires ? tasks_.push_front(task) : tasks_.push_back(task);
  if (verify == Verify::no) return;
  if (verify == Verify::nothing_left && !queue.listed_messages)
    return state_.add_discrepancy(
        queue, {"it cannot be counted: the source's HTTP API lists no message count for it"});
  if (queue.listed_messages > 0u)
    return state_.add_discrepancy(
        queue,
        {fmt::format("the source lists {} not ready. Such a message may "
                     "be unacknowledged or delayed, or the queue has no leader",
                     quantity(*queue.listed_messages, "message that is", "messages that are"))});
  if (!state_.options.from_rabbitmq || !queue.quorum) return;
  if (queue.in_minority)
    return state_.add_discrepancy(
        queue, {"it cannot be counted: a majority of its replicas is not online"});
  // Only a leader counts consumers, so the probe is not needed then. It would move a message that
  // has arrived since the count.
  if (status.consumers == 0 && !state_.awaits_reader(queue)) tasks_.push_back(task);
}

// A connected MQTT client takes its messages itself, and RabbitMQ drops those that it is sent again
// at QoS 0.
bool RoundPlanner::waits_for_consumers(const Task& task) {
  if (task.consumers == 0 || !(state_.awaits_consumers(task.queue) || task.queue.session))
    return false;
  if (!task.queue.session) state_.row_of(task.queue).waiting = task.messages;
  if (task.verify == Verify::nothing_left)
    state_.add_left_behind(task.queue, task.messages, {"it has consumers at the source"});
  return true;
}

// Skips a queue whose messages would not survive two reads.
bool RoundPlanner::may_read(const Queue& queue) {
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

}  // namespace warren::migration
