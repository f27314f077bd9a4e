#include "broker/migration/transfer/task_runner.h"

#include <algorithm>

#include "broker/migration/amqp10/double_read.h"
#include "broker/migration/amqp10/message_views.h"
#include "broker/migration/mqtt/session_source.h"

namespace warren::migration {

namespace {

// Nothing drains a full queue before cutover, so stop waiting for it.
constexpr std::chrono::seconds retry_timeout_before_cutover{3};
// A stream's length includes entries that are not messages, so it never proves that more will come.
constexpr int max_empty_stream_reads = 10;
constexpr std::int32_t lowest_priority = -1'000'000;

}  // namespace

asio::awaitable<Outcome<>> TaskRunner::run_task(Worker& worker, const Task& task,
                                                const Routes& routes) {
  TransferEngine& engine = worker.engine;
  const Queue& queue = task.queue;
  QueueState& state = state_.of(queue);
  const std::uint64_t before = state.moved;
  const Outcome<TransferResult> result = co_await transfer(worker, task, routes);
  if (const auto link = std::exchange(worker.destination_link, nullptr))
    co_await link->disconnect();
  const bool is_connected = engine.source().is_connected() && engine.destination().is_connected();
  state.is_full = false;
  state.lost_while_full =
      worker.is_waiting && (!is_connected || worker.connections.has_lost_link());
  state.deferred = result && *result != TransferResult::done;
  record_progress(task, state.moved - before);
  // A stream's length includes stored offsets, so verify_copy() decides what is missing.
  if (!queue.stream || task.verify == Verify::no || result != TransferResult::done)
    state_.result.missed += task.messages - std::min(task.messages, state.moved - before);
  if (task.verify != Verify::no && !queue.stream) verify_transfer(task, state.moved - before);
  if (result == TransferResult::refused && !state_.stopped) {
    if (queue.dead_letters_refused)
      state_.skip_queue(
          queue,
          "it is full at the destination, which has dead-lettered copies of the messages "
          "that it refused");
    else
      state_.add_discrepancy(queue, {"it is full at the destination", true});
  }
  if (result == TransferResult::deferred && !state.obstacle.empty())
    state_.skip_queue(queue, state.obstacle);
  if (result || state.lost_while_full || result.error().contains("in exclusive use"))
    co_return Outcome<>();
  if (task.is_probe() && engine.destination().is_connected()) {
    state_.add_discrepancy(queue,
                           {"it cannot be counted, and may have no leader: " + result.error()});
    co_return Outcome<>();
  }
  // RabbitMQ 3.12 closes the connection of a consumer that reaches a compressed batch.
  if (queue.stream && result.error().starts_with("the source: INTERNAL_ERROR")) {
    state.is_unreadable = true;
    state_.add_unreadable_stream(queue);
    co_return Outcome<>();
  }
  if (!is_connected) co_return fault("{}: {}", name_of(queue), result.error());
  const Outcome<QueueStatus> status = co_await inspect_queue(engine.source(), queue.name);
  if (!status || !is_gone(*status)) state_.skip_queue(queue, result.error());
  co_return Outcome<>();
}

asio::awaitable<Outcome<TransferResult>> TaskRunner::transfer(Worker& worker, const Task& task,
                                                              const Routes& routes) {
  const Queue& queue = task.queue;
  // A connected client takes its messages itself, and RabbitMQ drops those that it is sent again
  // at QoS 0.
  if (queue.session && task.consumers > 0) co_return TransferResult::done;
  TransferRequest request = request_for(worker, task, routes);
  if (state_.is_read_over_mqtt(queue) && !task.is_probe())
    co_return co_await read_session(worker, task, routes, std::move(request));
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
  co_return co_await worker.engine.transfer(std::move(request));
}

asio::awaitable<Outcome<TransferResult>> TaskRunner::read_twice(Worker& worker, const Task& task,
                                                                TransferRequest request) {
  const Queue& queue = task.queue;
  Protocol& first = state_.of(queue).preview_protocol;
  ReadPlanner planner({request.window, task.is_probe() ? Protocol::amqp091 : first, queue.quorum,
                       task.consumers > 0, queue.delivery_limit, queue.max_priority,
                       state_.options.has_acquired_count});
  const DoubleRead job{worker.connections, planner,
                       queue.quorum ? std::optional(task.consumers) : std::nullopt,
                       task.is_probe()};
  const Outcome<TransferResult> result = co_await transfer_in_both_views(job, std::move(request));
  if (!task.is_probe()) first = planner.preview_protocol();
  if (planner.at_last_delivery() > 0)
    state_.result.losses.push_back(fmt::format(
        "{}: {} messages had reached the delivery limit, and could be read over only one "
        "protocol. They have moved, but may lack properties that this protocol does not have",
        name_of(queue), planner.at_last_delivery()));
  co_return result;
}

asio::awaitable<Outcome<TransferResult>> TaskRunner::read_session(Worker& worker, const Task& task,
                                                                  const Routes& routes,
                                                                  TransferRequest request) {
  constexpr std::string_view remedy =
      "Give the source's MQTT address with --mqtt. Or add --read-as amqp091, which loses the "
      "Payload Format Indicator and repeated User Properties";
  const MqttSession& session = *task.queue.session;
  TransferEngine& engine = worker.engine;
  if (state_.options.mqtt.port == 0) co_return fault("the source lists no MQTT port. {}", remedy);
  if (routes.direct_enqueue && !engine.destination().has_native_frames())
    co_return fault("the destination is too old to keep the properties of MQTT 5: upgrade it");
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
  request.consumes_despite_stop = true;
  request.address = [&](Message& message) {
    Queue queue = task.queue;
    queue.name = session.queue_for(message.routing_key,
                                   !amqp::scan_properties(message.properties)->persistent());
    return preparer_.address(worker, message, queue, routes);
  };
  const Outcome<TransferResult> result = co_await engine.transfer(std::move(request));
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
  TransferRequest request{
      .queue = queue.name,
      .arguments = {{"x-priority", lowest_priority}},
      .window = one_by_one ? std::uint16_t{1} : state_.options.window,
      .limit = std::clamp<std::uint64_t>(task.messages, 1, max_messages),
      .until_drained = true,
      .has_other_consumers = task.consumers > 0,
      .by_get = queue.auto_delete || (task.is_probe() && !queue.single_active_consumer),
      // Warren deletes the queue of a will whose client has connected.
      .mandatory = !queue.will_key || !routes.direct_enqueue,
      .retry_timeout = retry_timeout_for(queue),
      .address =
          [this, &worker, &queue, &routes](Message& message) {
            return preparer_.address(worker, message, queue, routes);
          },
      .on_transferred =
          [this, &state = state_.of(queue)](std::uint64_t more) {
            state.moved += more;
            state_.progress.moved += more;
            state_.progress.waiting -= std::min(state_.progress.waiting, more);
          },
      .on_full =
          [this, &worker, &queue](bool is_full) {
            if (is_full && !retry_timeout_for(queue)) pool_.park(worker, queue);
          }};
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

std::optional<shovel::Clock::duration> TaskRunner::retry_timeout_for(const Queue& queue) const {
  // Every retry would create another dead letter.
  if (queue.dead_letters_refused) return shovel::Clock::duration::zero();
  if (state_.after_cutover) return std::nullopt;
  return retry_timeout_before_cutover;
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
    state_.add_discrepancy(task.queue,
                           {"consumers at the source take or block its messages", true});
}

void TaskRunner::record_progress(const Task& task, std::uint64_t moved) {
  int& empty_reads = state_.of(task.queue).empty_reads;
  empty_reads = moved == 0 ? empty_reads + 1 : 0;
  state_.result.found += task.messages;
  state_.result.left += moved > 0 || (task.messages > 0 &&
                                      (!task.queue.stream || empty_reads < max_empty_stream_reads));
}

}  // namespace warren::migration
