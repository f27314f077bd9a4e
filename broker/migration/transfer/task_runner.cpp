#include "broker/migration/transfer/task_runner.h"

#include <algorithm>

#include "broker/migration/amqp10/double_read.h"
#include "broker/migration/amqp10/message_views.h"
#include "broker/migration/mqtt/session_source.h"
#include "broker/migration/saved/saved_source.h"
#include "broker/migration/transfer/delivery_guard.h"

namespace warren::migration {

namespace {

// A stream's length includes entries that are not messages, so it never proves that more will come.
constexpr int max_empty_stream_reads = 10;
constexpr int max_empty_reads = 10;  // in a row, of a queue that drops messages
constexpr std::int32_t lowest_priority = -1'000'000;
// After the cutover, one queue's backlog must not delay the next round for long.
constexpr std::uint64_t max_forwarded_per_round = 20'000;

bool is_connected(TransferEngine& engine) {
  return engine.source().is_connected() && engine.destination().is_connected();
}

bool dead_letters_refused(const Queue& queue) {
  return queue.capacity && queue.capacity->dead_letters_refused;
}

}  // namespace

asio::awaitable<Outcome<>> TaskRunner::run_task(Worker& worker, const Task& task,
                                                const Routes& routes) {
  const Queue& queue = task.queue;
  QueueState& state = state_.of(queue);
  // No message may overtake the saved ones.
  if (!task.is_saved && (state.is_full || state_.row_of(queue).saved > 0)) co_return Outcome<>();
  const std::uint64_t before = state.moved;
  const std::uint64_t room = co_await await_room(worker, task);
  Outcome<TransferResult> result = TransferResult::done;
  // A transfer ends early when its window no longer suits the size of the messages.
  for (std::uint64_t left = std::min({room, task.limit, std::max<std::uint64_t>(task.messages, 1)});
       left > 0;) {
    const std::uint64_t earlier = state.moved;
    state.is_resized = false;
    result = co_await transfer(worker, task, routes, left);
    left -= std::min(left, state.moved - earlier);
    if (result != TransferResult::done || state.moved == earlier || worker.is_waiting ||
        state_.stopped || !state.is_resized)
      break;
  }
  if (const auto link = std::exchange(worker.destination_link, nullptr))
    co_await link->disconnect();
  state.is_full = false;
  state.lost_while_full =
      worker.is_waiting && (!is_connected(worker.engine) || worker.connections.has_lost_link());
  state.deferred = result && *result != TransferResult::done;
  const std::uint64_t moved = state.moved - before;
  const std::uint64_t missed = task.messages - std::min(task.messages, moved);
  record_progress(task, moved);
  // A stream's length includes stored offsets, so verify_copy() decides what is missing.
  if (!queue.stream || task.verify == Verify::no || result != TransferResult::done)
    state_.result.missed += missed;
  // The round of a parked worker is over, and a later one verifies the queue.
  if (!worker.is_waiting) {
    if (room < task.messages || result == TransferResult::refused)
      state_.add_left_behind(queue, missed, {"it is full at the destination", moved == 0});
    else if (task.verify != Verify::no && !queue.stream)
      verify_transfer(task, moved);
  }
  if (result == TransferResult::refused && !state_.stopped && dead_letters_refused(queue))
    state_.skip_queue(queue,
                      "it is full at the destination, which has dead-lettered copies of the "
                      "messages that it refused");
  if (result == TransferResult::deferred && !state.obstacle.empty())
    state_.skip_queue(queue, state.obstacle);
  if (result || state.lost_while_full || result.error().contains("in exclusive use") ||
      result.error().ends_with(DeliveryGuard::stalled))
    co_return Outcome<>();
  co_return co_await handle_error(worker, task, result.error());
}

asio::awaitable<Outcome<bool>> TaskRunner::stand(Worker& worker, Queue queue, Routes routes,
                                                 const bool& is_wanted) {
  const Task task{queue, 1};
  LedgerRow& row = state_.row_of(queue);
  const std::uint64_t settled = row.confirmed + row.saved;
  std::uint64_t arrived = 0, redelivered = 0;
  TransferRequest request = request_for(worker, task, routes);
  request.limit.reset();
  request.until_drained = request.by_get = false;
  request.has_demand = [&is_wanted] { return is_wanted; };
  request.has_enough = [&is_wanted] { return !is_wanted; };
  request.gives_up = [&is_wanted](shovel::Clock::duration) { return !is_wanted; };
  request.takes = [&, counts = state_.has_links() &&
                               state_.options.reading ==
                                   Reading::all_protocols](const Message& message) {
    ++arrived;
    redelivered += message.redelivered;
    state_.progress.read_once += counts && !is_published_over_amqp091(message);
    return true;
  };
  const Outcome<TransferResult> result = co_await worker.engine.transfer(std::move(request));
  if (const auto link = std::exchange(worker.destination_link, nullptr))
    co_await link->disconnect();
  row.has_other_exits = true;
  row.on_transfer(settled, arrived, redelivered);
  if (queue.auto_delete && row.confirmed + row.saved < settled + arrived)
    co_return fault("{} may have been deleted at the source with {} that had not moved",
                    name_of(queue),
                    quantity(settled + arrived - row.confirmed - row.saved, "message"));
  if (!result && !is_connected(worker.engine))
    co_return fault("{}: {}", name_of(queue), result.error());
  co_return result == TransferResult::done;
}

// Returns how many messages to take. It waits for the end of an alarm, but not for a full queue.
asio::awaitable<std::uint64_t> TaskRunner::await_room(Worker& worker, const Task& task) {
  const Queue& queue = task.queue;
  state_.of(queue).stays_full = false;
  if (queue.stream || task.is_probe()) co_return UINT64_MAX;
  while (!state_.stopped && state_.room.has_alarm()) {
    state_.options.warn(
        "the destination has a memory or disk alarm. The migration waits for its end");
    co_await worker.engine.event().wait(shovel::Clock::now() + std::chrono::seconds(1));
  }
  if (state_.stopped) co_return 0;
  if (state_.room.is_storage_full(queue.vhost)) {
    state_.options.warn(
        fmt::format("vhost '{}' has reached max-stored-bytes at the destination. Its messages wait "
                    "at the source "
                    "until you raise the limit or consumers make room",
                    queue.vhost));
    co_return 0;
  }
  if (!queue.capacity) co_return UINT64_MAX;
  const auto there = co_await inspect_queue(worker.engine.destination(), queue.name);
  if (!there) co_return UINT64_MAX;
  const std::uint64_t places = state_.room.free_places(queue, there->messages, task.messages);
  const bool drops_head = queue.capacity->drops_head;
  if (drops_head && places < task.messages && there->consumers == 0)
    co_return room_without_consumers(queue, places);
  if (places == 0)
    state_.options.warn(fmt::format(
        "{} is full at the destination. Its messages wait at the source until there is room",
        name_of(queue)));
  // Consumers make room faster than rounds could measure it.
  const bool only_refuses = !drops_head && !dead_letters_refused(queue);
  co_return places > 0 && there->consumers > 0 && only_refuses ? UINT64_MAX : places;
}

// A drop-head queue may be meant to stay full, so the migration does not wait for it.
std::uint64_t TaskRunner::room_without_consumers(const Queue& queue, std::uint64_t places) {
  const bool may_drop = state_.options.allows_degraded;
  state_.of(queue).stays_full = !may_drop;
  state_.options.warn(fmt::format(
      "{} is full at the destination, and has no consumer there. {}", name_of(queue),
      may_drop
          ? "It drops its first messages for those of the source (accepted with --allow-degraded)"
          : "Further messages stay at the source, because it would drop others "
            "for them. --allow-degraded accepts that loss"));
  return may_drop ? UINT64_MAX : places;
}

asio::awaitable<Outcome<>> TaskRunner::handle_error(Worker& worker, const Task& task,
                                                    std::string error) {
  TransferEngine& engine = worker.engine;
  const Queue& queue = task.queue;
  if (task.is_probe() && engine.destination().is_connected()) {
    state_.add_discrepancy(queue, {"it cannot be counted, and may have no leader: " + error});
    co_return Outcome<>();
  }
  // RabbitMQ 3.12 closes the connection of a consumer that reaches a compressed batch.
  if (queue.stream && error.starts_with("the source: INTERNAL_ERROR")) {
    state_.of(queue).is_unreadable = true;
    state_.add_unreadable_stream(queue);
    co_return Outcome<>();
  }
  if (!is_connected(engine)) co_return fault("{}: {}", name_of(queue), error);
  // The queue's own limits may have removed them between the two reads.
  if (error == not_delivered_again && queue.can_drop() &&
      state_.of(queue).empty_reads < max_empty_reads)
    co_return Outcome<>();
  const Outcome<QueueStatus> status = co_await inspect_queue(engine.source(), queue.name);
  if (!status || !is_gone(*status) || task.is_saved)
    state_.skip_queue(queue, error);
  else
    state_.row_of(queue).on_deleted_at_source();
  co_return Outcome<>();
}

asio::awaitable<Outcome<TransferResult>> TaskRunner::transfer(Worker& worker, const Task& task,
                                                              const Routes& routes,
                                                              std::uint64_t room) {
  const Queue& queue = task.queue;
  TransferRequest request = request_for(worker, task, routes);
  request.limit = std::min(*request.limit, room);
  if (state_.after_cutover && task.verify == Verify::no)
    request.limit = std::min(*request.limit, max_forwarded_per_round);
  if (task.is_saved) co_return co_await send_saved(worker, queue, std::move(request));
  if (state_.is_read_over_mqtt(queue) && !task.is_probe())
    co_return co_await read_session(worker, task, std::move(request));
  if (state_.is_read_twice(queue)) co_return co_await read_twice(worker, task, std::move(request));
  if (state_.uses_link(queue)) {
    request.source = worker.connections.link();
    request.by_get = false;
  }
  // This restarts the x-expires of the will's queue.
  if (queue.will_key) (void)co_await inspect_queue(worker.engine.destination(), queue.name);
  if (StreamCopy* stream = queue.stream ? state_.options.copy_of(queue) : nullptr)
    co_return co_await streams_.copy_with_offsets(worker, task, *stream);
  if (queue.stream) co_return co_await streams_.copy(worker.engine, task, std::move(request));
  DeliveryGuard guard(state_, pool_, worker, task);
  co_return co_await guard.transfer(worker.engine, std::move(request));
}

asio::awaitable<Outcome<TransferResult>> TaskRunner::send_saved(Worker& worker, const Queue& queue,
                                                                TransferRequest request) {
  const QueueName name{queue.vhost, queue.name};
  LedgerRow& row = state_.row_of(queue);
  request.by_get = false;
  request.takes = nullptr;
  Outcome<TransferResult> result = TransferResult::done;
  for (const std::uint64_t last = row.confirmed + *request.limit;
       result == TransferResult::done && row.saved > 0 && row.confirmed < last &&
       !worker.engine.is_stopping();) {
    auto messages = state_.saved.read_oldest(name);
    if (!messages) co_return std::unexpected(messages.error());
    SavedSource source(worker.engine.shared_event(), *std::move(messages));
    request.source = &source;
    request.limit = last - row.confirmed;
    result = co_await worker.engine.transfer(request);
    if (auto kept = state_.saved.replace_oldest(name, source.take_unacknowledged()); !kept)
      co_return std::unexpected(kept.error());
    row.saved = state_.saved.count(name);
  }
  co_return result;
}

asio::awaitable<Outcome<TransferResult>> TaskRunner::read_twice(Worker& worker, const Task& task,
                                                                TransferRequest request) {
  const Queue& queue = task.queue;
  Protocol& first = state_.of(queue).preview_protocol;
  // The planner must outlast a change of the window, because it knows which requeues were its own.
  request.has_enough = [&worker] { return worker.is_waiting; };
  if (!state_.of(queue).lost_while_full) request.window = state_.options.window;
  ReadPlanner planner({request.window, task.is_probe() ? Protocol::amqp091 : first, queue.quorum,
                       queue.delivery_limit, queue.max_priority, state_.options.has_acquired_count,
                       task.messages, [&] { return state_.window_of(queue); }});
  DeliveryGuard guard(state_, pool_, worker, task);
  const DoubleRead job{worker.connections, planner, guard, queue.quorum, task.is_probe()};
  const Outcome<TransferResult> result = co_await transfer_in_both_views(job, std::move(request));
  if (!task.is_probe()) first = planner.preview_protocol();
  state_.row_of(queue).at_last_delivery += planner.at_last_delivery();
  state_.row_of(queue).may_be_confused |= planner.may_have_confused();
  state_.row_of(queue).may_be_reordered |= planner.is_ambiguous();
  co_return result;
}

asio::awaitable<Outcome<TransferResult>> TaskRunner::read_session(Worker& worker, const Task& task,
                                                                  TransferRequest request) {
  constexpr std::string_view remedy =
      "Give the source's MQTT address with --mqtt. Or add --read-as amqp091, which loses the "
      "Payload Format Indicator and repeated User Properties";
  const MqttSession& session = *task.queue.session;
  TransferEngine& engine = worker.engine;
  if (state_.options.mqtt.port == 0) co_return fault("the source lists no MQTT port. {}", remedy);
  std::uint64_t ready = 0;
  std::vector<std::string> names{will_queue_of(session.client_id)};
  if (session.has_qos0_queue) names.push_back(mqtt_queue_of(session.client_id, true));
  if (session.has_qos1_queue) names.push_back(mqtt_queue_of(session.client_id, false));
  for (const std::string& name : names) {
    const auto status = co_await inspect_queue(engine.source(), name);
    if (!status) co_return fault("the source: {}", status.error());
    // Connecting would delete a will that has not moved yet, or disconnect the client.
    if ((name == names.front() ? status->messages : status->consumers) > 0)
      co_return TransferResult::done;
    ready += status->messages;
  }
  SessionSource source(engine.shared_event(), engine.allowance(), task.queue, ready);
  Uri broker = state_.options.mqtt;
  broker.vhost = task.queue.vhost;
  if (const Outcome<> opened = co_await source.open(broker); !opened)
    co_return fault("it cannot be read over MQTT, {}. {}", opened.error(), remedy);
  request.source = &source;
  request.limit.reset();
  DeliveryGuard guard(state_, pool_, worker, task);
  const Outcome<TransferResult> result = co_await guard.transfer(engine, std::move(request));
  source.discard_deliveries();
  const Outcome<> noted = state_.options.on_session_read(task.queue.vhost, session.client_id);
  co_return noted ? result : std::unexpected(noted.error());
}

TransferRequest TaskRunner::request_for(Worker& worker, const Task& task, const Routes& routes) {
  const Queue& queue = task.queue;
  // RabbitMQ disconnects a stalled consumer and counts a delivery for every message that it held.
  // After that, hold only one message at a time.
  const bool one_by_one = state_.of(queue).lost_while_full;
  const std::uint64_t max_messages = one_by_one ? state_.options.window : UINT64_MAX;
  const std::uint16_t window = state_.window_of(queue);
  TransferRequest request{
      .queue = queue.name,
      .arguments = {{"x-priority", lowest_priority}},
      .window = one_by_one ? std::uint16_t{1} : window,
      .limit = std::clamp<std::uint64_t>(task.messages, 1, max_messages),
      .until_drained = true,
      .has_other_consumers = task.consumers > 0,
      // With a delivery limit of 0, a delivery that races with basic.cancel would be dropped.
      .by_get = queue.auto_delete ||
                (!queue.single_active_consumer &&
                 (task.is_probe() || (queue.delivery_limit == 0u && task.consumers > 0))),
      .has_enough =
          [this, &worker, &queue, window, &state = state_.of(queue)] {
            const int fitting = state_.window_of(queue);
            state.is_resized |= !queue.session && (fitting * 4 <= window || fitting >= 4 * window);
            return worker.is_waiting || state.is_resized;
          },
      // Warren deletes the queue of a will whose client has connected.
      .mandatory = !queue.will_key || !routes.direct_enqueue,
      .gives_up =
          [this, &worker, &queue, &routes](shovel::Clock::duration refused_for) {
            return gives_up(worker, queue, routes, refused_for);
          },
      .address =
          [this, &worker, &queue, &routes](Message& message) {
            return preparer_.address(worker, message, queue, routes);
          },
      .on_transferred =
          [this, &task, &state = state_.of(queue),
           &row = state_.row_of(queue)](std::uint64_t more) {
            state.moved += more;
            state.next_renewal = {};  // the queue must outlive these messages
            row.confirmed += more;
            if (!task.is_saved) row.on_taken_from_source(more);
            state_.progress.moved += more;
            state_.progress.waiting -= std::min(state_.progress.waiting, more);
          }};
  if (state_.is_read_over_mqtt(queue) && !task.is_probe())
    request.address = [this, &worker, &queue, &routes](Message& message) {
      Queue own = queue;
      own.name = queue.session->queue_for(message.routing_key,
                                          !amqp::scan_properties(message.properties)->persistent());
      const bool can_move = preparer_.address(worker, message, own, routes);
      if (!can_move) state_.of(queue).obstacle = state_.of(own).obstacle;
      return can_move;
    };
  if (state_.uses_link(queue) && !state_.is_read_twice(queue) && !state_.is_read_over_mqtt(queue))
    request.takes = [](Message& message) {
      complete_amqp10_delivery(message);
      return true;
    };
  if (state_.options.to_rabbitmq_4 && preparer_.keeps_slices()) {
    request.needs_second_destination = needs_amqp10;
    request.open_second_destination = [this, &worker, &queue] {
      return preparer_.open_link(worker, queue);
    };
  }
  return request;
}

// Refused messages are retried from memory, because each requeue counts as a delivery.
bool TaskRunner::gives_up(Worker& worker, const Queue& queue, const Routes& routes,
                          shovel::Clock::duration refused_for) {
  if (worker.is_waiting) return false;
  state_.room.on_refusal();
  // Every retry would create another dead letter.
  if (dead_letters_refused(queue)) return true;
  if (refused_for <= brief_refusal) return false;
  // Reading a stream again does no harm. Restoring the bindings invalidates a message's address.
  if (queue.stream || routes.unbound) return true;
  state_.options.warn(
      fmt::format("the destination refuses the messages of {}. They are retried", name_of(queue)));
  return !pool_.park(worker, queue);
}

// A queue that had ready messages may also hold others, so only a later round can find it empty.
void TaskRunner::verify_transfer(const Task& task, std::uint64_t moved) {
  if (moved < task.messages && task.consumers == 0)
    return state_.add_discrepancy(task.queue,
                                  {"the source counts messages that it does not deliver"});
  if (task.verify != Verify::nothing_left) return;
  if (moved > 0)
    state_.add_discrepancy(task.queue, {"it is still receiving messages at the source"});
  else if (task.messages > 0)
    state_.add_left_behind(task.queue, task.messages,
                           {"consumers at the source take or block them", true});
}

void TaskRunner::record_progress(const Task& task, std::uint64_t moved) {
  int& empty_reads = state_.of(task.queue).empty_reads;
  empty_reads = moved == 0 ? empty_reads + 1 : 0;
  state_.result.found += task.messages;
  if (task.queue.collects_events) return;
  state_.result.left += moved > 0 || (task.messages > 0 && !state_.of(task.queue).stays_full &&
                                      (!task.queue.stream || empty_reads < max_empty_stream_reads));
}

}  // namespace warren::migration
