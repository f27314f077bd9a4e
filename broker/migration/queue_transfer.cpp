#include "broker/migration/queue_transfer.h"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <deque>
#include <list>
#include <map>

#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/amqp10_codec/sections.h"
#include "broker/migration/amqp10/double_read.h"
#include "broker/migration/amqp10/message_views.h"
#include "broker/migration/mqtt/session_source.h"
#include "broker/migration/streams/amqp_reader.h"
#include "broker/migration/streams/stream_copy.h"
#include "broker/runtime/system_clock.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::migration {

namespace {

namespace asio = boost::asio;
using shovel::Budget;
using shovel::Clock;
using shovel::inspect_queue;
using shovel::QueueStatus;
using shovel::TransferEngine;
using shovel::TransferRequest;
using shovel::TransferResult;

constexpr std::size_t max_engines = 8;
constexpr std::size_t max_waiting_engines = 256;  // up to three file descriptors each
constexpr std::uint64_t budget_bytes = 192u << 20;
// The most that address_message() adds to the properties.
constexpr std::size_t placement_bytes = 1024;
constexpr std::chrono::milliseconds report_interval{100};
// Nothing drains a full queue before cutover, so stop waiting for it.
constexpr std::chrono::seconds retry_timeout_before_cutover{3};
// A stream's length includes entries that are not messages, so it never proves that more will come.
constexpr int max_empty_stream_reads = 10;
constexpr std::int32_t lowest_priority = -1'000'000;
// The first read counts as a delivery, and so does an interruption of the second.
constexpr std::uint64_t least_limit_for_two_reads = 2;

struct Task {
  Queue queue;
  std::uint64_t messages = 0;
  std::uint64_t consumers = 0;  // the source's own
  Verify verify = Verify::no;
  std::uint64_t length = 0;  // for streams

  // A probe requests a message from an empty queue. Only a queue with a leader can respond.
  bool is_probe() const { return !queue.stream && messages == 0; }
};

struct Worker {
  Worker(const asio::any_io_executor& executor, std::shared_ptr<Budget> budget, bool has_link)
      : connections(executor, std::move(budget), has_link), engine(connections.engine()) {}

  Connections connections;
  TransferEngine& engine;
  std::unique_ptr<shovel::Link> destination_link;  // for the current queue, at a RabbitMQ
  bool is_busy = false;
  bool is_waiting = false;  // for room in a full queue; the round continues without it
};

}  // namespace

class QueueTransfer::Impl {
 public:
  Impl(Options options, Checkpoint& checkpoint)
      : options_(std::move(options)), checkpoint_(checkpoint) {}

  Outcome<> check_vhost(const std::string& vhost, const std::vector<Queue>& auto_delete) {
    select_vhost(vhost);
    Outcome<> opened = run(1, [this](Worker& worker) { return connect(worker); });
    if (opened && !options_.from_rabbitmq && options_.reading == Reading::all_protocols &&
        !workers_.front().engine.source().has_native_frames())
      options_.warn(
          "the source is an older Warren, which delivers only the AMQP 0-9-1 form of a message. To "
          "keep all properties of AMQP 1.0 and MQTT messages, upgrade it first");
    if (!opened || !has_links()) return opened;
    return run(1, [&](Worker& worker) { return check_auto_delete(worker, auto_delete); });
  }

  Outcome<RoundResult> round(const std::vector<Queue>& queues, const Routes& routes,
                             Verify verify) {
    select_vhost(queues.front().vhost);
    tasks_.clear();
    Outcome<> done = run(1, [&](Worker& one) { return plan_round(one, queues, routes, verify); });
    // Reading a session deletes its delayed will, so the wills move first.
    std::deque<Task> later;
    for (Task& task : std::exchange(tasks_, {}))
      (task.queue.will_key ? tasks_ : later).push_back(std::move(task));
    while (done && !stopped && !(tasks_.empty() && later.empty())) {
      if (tasks_.empty()) tasks_.swap(later);
      done = run(engines_needed(), [&](Worker& worker) { return work(worker, routes); });
    }
    if (after_cutover) keep_engines(1);
    progress.waiting = 0;
    if (!done) return std::unexpected(done.error());
    return std::exchange(round_result_, {});
  }

  void run_for(std::chrono::milliseconds time) {
    for (const auto until = Clock::now() + time; !stopped && Clock::now() < until;)
      run_once();
  }

  bool poll(std::uint64_t waiting) {
    progress.waiting = waiting;
    if (Clock::now() < next_report_) return !stopped;
    io_.poll();
    report();
    return !stopped;
  }

  void disconnect_idle() { keep_engines(0); }

  void finish() {
    disconnect_idle();
    for (Worker& worker : waiting_)
      worker.engine.request_stop();
    while (!waiting_.empty())
      run_once();
  }

  std::size_t source_connections() const {
    return (workers_.size() + waiting_.size()) * (has_links() ? 2 : 1);
  }

  Progress progress;
  bool stopped = false, after_cutover = false;

 private:
  bool has_links() const {
    return options_.from_rabbitmq_4 && options_.reading != Reading::amqp091;
  }

  // Cancelling the consumer of an auto-delete queue deletes it, and AMQP 1.0 has no basic.get.
  bool uses_link(const Queue& queue) const {
    return has_links() && !queue.auto_delete && !queue.will_key;
  }

  // A stream stores every message in the form of AMQP 1.0.
  bool is_read_twice(const Queue& queue) const {
    return uses_link(queue) && !queue.stream && options_.reading == Reading::all_protocols;
  }

  bool is_read_over_mqtt(const Queue& queue) const {
    return queue.session && queue.session->is_mqtt5 && options_.reading == Reading::all_protocols;
  }

  void keep_engines(std::size_t count) {
    (void)run(workers_.size(), [&, at = std::size_t{0}](Worker& worker) mutable {
      return close_engine(at++ < count ? nullptr : &worker);
    });
    while (workers_.size() > count)
      workers_.pop_back();
  }

  // Every stream is read in every round, and usually has nothing new. After cutover, idle streams
  // do not get an engine of their own.
  std::size_t engines_needed() {
    const auto is_busy = [this](const Task& task) {
      return !after_cutover || !task.queue.stream ||
             queue_states_[name_of(task.queue)].empty_reads == 0;
    };
    return std::clamp<std::size_t>(std::ranges::count_if(tasks_, is_busy), 1, max_engines);
  }

  void select_vhost(const std::string& vhost) {
    if (options_.from.vhost != vhost) disconnect_idle();
    options_.from.vhost = options_.to.vhost = vhost;
  }

  void run_once() {
    io_.run_one_for(report_interval);
    report();
  }

  void report() {
    waiting_.remove_if([](const Worker& worker) { return !worker.is_busy; });
    if (Clock::now() < next_report_) return;
    next_report_ = Clock::now() + report_interval;
    stopped |= !options_.report(progress);
    if (stopped)
      for (Worker& worker : workers_)
        worker.engine.request_stop();
  }

  // Runs `job` on `count` workers until each has finished or is parked. Returns the first error.
  Outcome<> run(std::size_t count, const std::function<asio::awaitable<Outcome<>>(Worker&)>& job) {
    while (workers_.size() < count)
      workers_.emplace_back(io_.get_executor(), budget_, has_links());
    for (auto worker = workers_.begin(); count > 0; ++worker, --count) {
      worker->is_busy = true;
      asio::co_spawn(
          io_, job(*worker), [this, worker](const std::exception_ptr& thrown, Outcome<> one) {
            worker->is_busy = false;
            if (outcome_)
              outcome_ =
                  thrown ? fault("internal error: a library threw an exception") : std::move(one);
            if (!outcome_) tasks_.clear();
          });
    }
    while (std::ranges::any_of(workers_, &Worker::is_busy))
      run_once();
    return std::exchange(outcome_, {});
  }

  // Lets the worker wait for room outside the round. Requeueing its messages and retrying later
  // would count against their delivery limit.
  void park(Worker& worker, const Queue& queue) {
    if (worker.is_waiting || waiting_.size() >= max_waiting_engines) return;
    worker.is_waiting = queue_states_[name_of(queue)].is_full = true;
    const auto is_this = [&](const Worker& one) { return &one == &worker; };
    waiting_.splice(waiting_.end(), workers_, std::ranges::find_if(workers_, is_this));
  }

  asio::awaitable<Outcome<>> connect(Worker& worker) {
    return worker.connections.open(options_.from, options_.to);
  }

  static asio::awaitable<Outcome<>> close_engine(Worker* worker) {
    if (worker != nullptr) co_await worker->connections.close();
    co_return Outcome<>();
  }

  static std::string name_of(const Queue& queue) {
    return fmt::format("queue '{}' in vhost '{}'", queue.name, queue.vhost);
  }

  // RabbitMQ also returns 404 for a queue whose node is down, but with a different text.
  static bool is_gone(const QueueStatus& status) {
    return status.refusal == 404 && status.reason.contains("no queue");
  }

  void skip_queue(const Queue& queue, const std::string& reason) {
    queue_states_[name_of(queue)].failed = true;
    round_result_.discrepancies.erase({queue.vhost, queue.name});
    round_result_.failures.push_back(fmt::format("{}: {}", name_of(queue), reason));
  }

  void add_discrepancy(const Queue& queue, Discrepancy found) {
    round_result_.discrepancies.insert_or_assign({queue.vhost, queue.name}, std::move(found));
  }

  void add_unreadable_stream(const Queue& stream) {
    add_discrepancy(stream, {"the source fails with INTERNAL_ERROR when it is read"});
  }

  asio::awaitable<Outcome<>> plan_round(Worker& worker, const std::vector<Queue>& queues,
                                        const Routes& routes, Verify verify) {
    if (auto opened = co_await connect(worker); !opened) {
      // The parked engines may have exhausted a connection limit.
      if (waiting_.empty()) co_return opened;
      ++round_result_.left;
      co_return co_await close_engine(&worker);
    }
    for (const Queue& queue : queues) {
      const QueueState state = queue_states_[name_of(queue)];
      round_result_.left += state.is_full;
      if (stopped || state.failed || state.is_full || must_wait(queue, routes) ||
          (state.deferred && routes.unbound))
        continue;
      const auto status = co_await inspect_queue(worker.engine.source(), queue.name);
      if (!status) co_return fault("the source: {}", status.error());
      if (status->refusal == 0)
        plan_task(queue, *status, verify);
      else if (status->refusal == 403 || (status->refusal == 404 && !is_gone(*status)))
        skip_queue(queue, status->reason);
      else if (!is_gone(*status))
        add_discrepancy(queue, {"it cannot be counted: " + status->reason});
    }
    merge_session_tasks();
    co_return Outcome<>();
  }

  // One connection reads both queues of a session.
  void merge_session_tasks() {
    std::map<const MqttSession*, std::size_t> positions;
    for (Task& task : std::exchange(tasks_, {})) {
      if (is_read_over_mqtt(task.queue) && !task.is_probe()) {
        const auto [first, is_new] = positions.emplace(task.queue.session.get(), tasks_.size());
        if (!is_new) tasks_[first->second].messages += task.messages;
        if (!is_new) continue;
      }
      tasks_.push_back(std::move(task));
    }
  }

  void warn_about_auto_delete(const Queue& queue) const {
    options_.warn(fmt::format(
        "{} is an auto-delete queue, which can only be read over AMQP 0-9-1. Messages that were "
        "published over AMQP 1.0 keep only the properties that this protocol has",
        name_of(queue)));
  }

  asio::awaitable<Outcome<>> check_auto_delete(Worker& worker, std::vector<Queue> queues) {
    for (const Queue& queue : queues) {
      const auto status = co_await inspect_queue(worker.engine.source(), queue.name);
      if (!status) co_return fault("the source: {}", status.error());
      if (status->messages > 0) warn_about_auto_delete(queue);
    }
    co_return Outcome<>();
  }

  // Reports what a queue with messages would lose, before it is read. Returns whether to read it.
  bool may_read(const Queue& queue) {
    if (has_links() && queue.auto_delete) warn_about_auto_delete(queue);
    if (!is_read_twice(queue) || is_read_over_mqtt(queue) ||
        queue.delivery_limit.value_or(UINT64_MAX) >= least_limit_for_two_reads)
      return true;
    skip_queue(queue, fmt::format("its delivery limit of {} lets each message be read only once. "
                                  "Name its publishers' protocol with --read-as",
                                  *queue.delivery_limit));
    return false;
  }

  void plan_task(const Queue& queue, const QueueStatus& status, Verify verify) {
    if (queue_states_[name_of(queue)].is_unreadable) return add_unreadable_stream(queue);
    const std::uint64_t read =
        queue.stream ? checkpoint_.stream_position(queue).value_or(StreamPosition()).next : 0;
    const Task task{queue, status.messages - std::min(status.messages, read), status.consumers,
                    verify, status.messages};
    if (!task.is_probe() && !may_read(queue)) return;
    progress.waiting += task.messages;
    if (!task.is_probe()) return tasks_.push_back(task);
    if (verify == Verify::no) return;
    if (verify == Verify::nothing_left && !queue.listed_messages)
      return add_discrepancy(
          queue, {"it cannot be counted: the source's HTTP API lists no message count for it"});
    if (queue.listed_messages > 0u)
      return add_discrepancy(
          queue, {fmt::format("the source lists {} messages that are not ready. They may "
                              "be unacknowledged or delayed, or the queue has no leader",
                              *queue.listed_messages)});
    if (!options_.from_rabbitmq || !queue.quorum) return;
    if (queue.in_minority)
      return add_discrepancy(queue,
                             {"it cannot be counted: a majority of its replicas is not online"});
    tasks_.push_back(task);
  }

  asio::awaitable<Outcome<>> work(Worker& worker, Routes routes) {
    while (!tasks_.empty() && !stopped && !worker.is_waiting) {
      // A vhost may limit its connections. The first engine can do all the work alone.
      if (auto opened = co_await connect(worker); !opened) {
        if (&worker == &workers_.front() && waiting_.empty()) co_return opened;
        if (&worker == &workers_.front()) round_result_.left += std::exchange(tasks_, {}).size();
        co_return co_await close_engine(&worker);
      }
      if (tasks_.empty()) break;
      const Task task = std::move(tasks_.front());
      tasks_.pop_front();
      if (auto done = co_await run_task(worker, task, routes); !done) co_return done;
    }
    co_return co_await close_engine(worker.is_waiting ? &worker : nullptr);
  }

  asio::awaitable<Outcome<>> run_task(Worker& worker, const Task& task, const Routes& routes) {
    TransferEngine& engine = worker.engine;
    const Queue& queue = task.queue;
    QueueState& state = queue_states_[name_of(queue)];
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
      round_result_.missed += task.messages - std::min(task.messages, state.moved - before);
    if (task.verify != Verify::no && !queue.stream) verify_transfer(task, state.moved - before);
    if (result == TransferResult::refused && !stopped) {
      if (queue.dead_letters_refused)
        skip_queue(queue,
                   "it is full at the destination, which has dead-lettered copies of the messages "
                   "that it refused");
      else
        add_discrepancy(queue, {"it is full at the destination", true});
    }
    if (result == TransferResult::deferred && !state.obstacle.empty())
      skip_queue(queue, state.obstacle);
    if (result || state.lost_while_full || result.error().contains("in exclusive use"))
      co_return Outcome<>();
    if (task.is_probe() && engine.destination().is_connected()) {
      add_discrepancy(queue, {"it cannot be counted, and may have no leader: " + result.error()});
      co_return Outcome<>();
    }
    // RabbitMQ 3.12 closes the connection of a consumer that reaches a compressed batch.
    if (queue.stream && result.error().starts_with("the source: INTERNAL_ERROR")) {
      state.is_unreadable = true;
      add_unreadable_stream(queue);
      co_return Outcome<>();
    }
    if (!is_connected) co_return fault("{}: {}", name_of(queue), result.error());
    const Outcome<QueueStatus> status = co_await inspect_queue(engine.source(), queue.name);
    if (!status || !is_gone(*status)) skip_queue(queue, result.error());
    co_return Outcome<>();
  }

  asio::awaitable<Outcome<TransferResult>> transfer(Worker& worker, const Task& task,
                                                    const Routes& routes) {
    const Queue& queue = task.queue;
    // A connected client takes its messages itself, and RabbitMQ drops those that it is sent again
    // at QoS 0.
    if (queue.session && task.consumers > 0) co_return TransferResult::done;
    TransferRequest request = request_for(worker, task, routes);
    if (is_read_over_mqtt(queue) && !task.is_probe())
      co_return co_await read_session(worker, task, routes, std::move(request));
    if (is_read_twice(queue)) co_return co_await read_twice(worker, task, std::move(request));
    if (uses_link(queue)) {
      request.source = worker.connections.link();
      request.by_get = false;
    }
    // This restarts the x-expires of the will's queue.
    if (queue.will_key) (void)co_await inspect_queue(worker.engine.destination(), queue.name);
    if (StreamCopy* stream = queue.stream ? options_.copy_of(queue) : nullptr)
      co_return co_await copy_with_offsets(worker, task, *stream);
    if (queue.stream) co_return co_await copy(worker.engine, task, std::move(request));
    co_return co_await worker.engine.transfer(std::move(request));
  }

  asio::awaitable<Outcome<TransferResult>> read_twice(Worker& worker, const Task& task,
                                                      TransferRequest request) {
    const Queue& queue = task.queue;
    Protocol& first = queue_states_[name_of(queue)].preview_protocol;
    ReadPlanner planner({request.window, task.is_probe() ? Protocol::amqp091 : first, queue.quorum,
                         task.consumers > 0, queue.delivery_limit, queue.max_priority,
                         options_.has_acquired_count});
    const DoubleRead job{worker.connections, planner,
                         queue.quorum ? std::optional(task.consumers) : std::nullopt,
                         task.is_probe()};
    const Outcome<TransferResult> result = co_await transfer_in_both_views(job, std::move(request));
    if (!task.is_probe()) first = planner.preview_protocol();
    if (planner.at_last_delivery() > 0)
      round_result_.losses.push_back(fmt::format(
          "{}: {} messages had reached the delivery limit, and could be read over only one "
          "protocol. They have moved, but may lack properties that this protocol does not have",
          name_of(queue), planner.at_last_delivery()));
    co_return result;
  }

  asio::awaitable<Outcome<TransferResult>> read_session(Worker& worker, const Task& task,
                                                        const Routes& routes,
                                                        TransferRequest request) {
    constexpr std::string_view remedy =
        "Give the source's MQTT address with --mqtt. Or add --read-as amqp091, which loses the "
        "Payload Format Indicator and repeated User Properties";
    const MqttSession& session = *task.queue.session;
    TransferEngine& engine = worker.engine;
    if (options_.mqtt.port == 0) co_return fault("the source lists no MQTT port. {}", remedy);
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
    Uri broker = options_.mqtt;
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
      return address(worker, message, queue, routes);
    };
    const Outcome<TransferResult> result = co_await engine.transfer(std::move(request));
    source.discard_deliveries();
    const Outcome<> noted = options_.on_session_read(task.queue.vhost, session.client_id);
    co_return noted ? result : std::unexpected(noted.error());
  }

  // A queue that had ready messages may also hold others, so only a later round can find it empty.
  void verify_transfer(const Task& task, std::uint64_t moved) {
    if (moved < task.messages && task.consumers == 0)
      return add_discrepancy(task.queue, {"the source counts messages that it does not deliver"});
    if (task.verify != Verify::nothing_left) return;
    if (moved > 0)
      add_discrepancy(task.queue, {"it is still receiving messages at the source"});
    else if (task.messages > 0)
      add_discrepancy(task.queue, {"consumers at the source take or block its messages", true});
  }

  void record_progress(const Task& task, std::uint64_t moved) {
    int& empty_reads = queue_states_[name_of(task.queue)].empty_reads;
    empty_reads = moved == 0 ? empty_reads + 1 : 0;
    round_result_.found += task.messages;
    round_result_.left +=
        moved > 0 ||
        (task.messages > 0 && (!task.queue.stream || empty_reads < max_empty_stream_reads));
  }

  std::optional<Clock::duration> retry_timeout_for(const Queue& queue) const {
    // Every retry would create another dead letter.
    if (queue.dead_letters_refused) return Clock::duration::zero();
    if (after_cutover) return std::nullopt;
    return retry_timeout_before_cutover;
  }

  std::optional<std::uint64_t> now_for_ttl() const {
    return options_.whole_ttl ? std::nullopt : std::optional(runtime::wall_ms_now());
  }

  bool keeps_slices() const { return options_.reading != Reading::amqp091; }

  bool stop_at(const Queue& queue, std::string obstacle) {
    queue_states_[name_of(queue)].obstacle = std::move(obstacle);
    return false;
  }

  // Gives a message for Warren the native slice that its consumers need, and no other.
  bool prepare_slice(Message& message, const Queue& queue, const shovel::Channel& destination) {
    if (queue.will_key) add_will_slice(message, queue);
    if (!options_.from_rabbitmq && destination.has_native_frames()) return true;
    add_slice_from_headers(message);
    if (!amqp10::is_amqp10_native(message.native)) return true;
    const SliceValue value = value_of_slice(message);
    if (value == SliceValue::nothing) message.native.clear();
    if (value != SliceValue::content || destination.has_native_frames() || !keeps_slices())
      return true;
    return stop_at(queue,
                   "its next message was published over AMQP 1.0, and the destination is too old "
                   "to keep it intact: upgrade the destination");
  }

  bool address_to_link(Message& message, const Queue& queue, const Routes& routes) {
    if (!options_.to_rabbitmq_4)
      return stop_at(queue,
                     "its next message was published over AMQP 1.0, which only RabbitMQ 4 keeps "
                     "intact. To move its AMQP 0-9-1 form, add --read-as amqp091");
    const std::string exchange = message.exchange;
    if (!address_message(message, queue, routes, now_for_ttl())) return false;
    if (address_over_amqp10(message, queue, exchange))
      options_.warn(
          "AMQP 1.0 messages will show the default exchange and their queue's name as the routing "
          "key. Their own are in the annotations x-original-exchange and x-original-routing-key");
    return true;
  }

  asio::awaitable<Outcome<shovel::TransferEnd*>> open_link(Worker& worker, const Queue& queue) {
    worker.destination_link =
        std::make_unique<shovel::Link>(worker.engine.shared_event(), nullptr, migration_name,
                                       "/queues/" + amqp10::percent_encode(queue.name));
    const Outcome<> opened = co_await worker.destination_link->open(options_.to);
    if (!opened) co_return std::unexpected(opened.error());
    co_return worker.destination_link.get();
  }

  // Returns false if this message and all later ones must stay at the source.
  bool address(Worker& worker, Message& message, const Queue& queue, const Routes& routes) {
    if (queue.session) options_.on_session_message(queue.vhost, message.routing_key);
    if (!routes.direct_enqueue && keeps_slices() && needs_amqp10(message))
      return address_to_link(message, queue, routes);
    if (routes.direct_enqueue && !prepare_slice(message, queue, worker.engine.destination()))
      return false;
    const std::size_t limit = worker.engine.destination().properties_limit();
    std::optional<Message> original;
    if (message.properties.size() + placement_bytes > limit)
      original = Message{.exchange = message.exchange,
                         .routing_key = message.routing_key,
                         .properties = message.properties};
    if (!address_message(message, queue, routes, now_for_ttl())) return false;
    if (original && message.properties.size() > limit) {
      message.properties = std::move(original->properties);
      if (!address_by_queue_name(message, queue, limit))
        return stop_at(queue,
                       "the headers of its next message do not fit into a frame of the "
                       "destination: raise frame_max there");
      progress.renamed += !original->exchange.empty() || original->routing_key != queue.name;
    }
    progress.rerouted += message.exchange == migration_name;
    return true;
  }

  TransferRequest request_for(Worker& worker, const Task& task, const Routes& routes) {
    const Queue& queue = task.queue;
    // RabbitMQ disconnects a stalled consumer and counts a delivery for every message that it held.
    // After that, hold only one message at a time.
    const bool one_by_one = queue_states_[name_of(queue)].lost_while_full;
    const std::uint64_t max_messages = one_by_one ? options_.window : UINT64_MAX;
    TransferRequest request{
        .queue = queue.name,
        .arguments = {{"x-priority", lowest_priority}},
        .window = one_by_one ? std::uint16_t{1} : options_.window,
        .limit = std::clamp<std::uint64_t>(task.messages, 1, max_messages),
        .until_drained = true,
        .has_other_consumers = task.consumers > 0,
        .by_get = queue.auto_delete || (task.is_probe() && !queue.single_active_consumer),
        // Warren deletes the queue of a will whose client has connected.
        .mandatory = !queue.will_key || !routes.direct_enqueue,
        .retry_timeout = retry_timeout_for(queue),
        .address = [this, &worker, &queue,
                    &routes](Message& message) { return address(worker, message, queue, routes); },
        .on_transferred =
            [this, &state = queue_states_[name_of(queue)]](std::uint64_t more) {
              state.moved += more;
              progress.moved += more;
              progress.waiting -= std::min(progress.waiting, more);
            },
        .on_full =
            [this, &worker, &queue](bool is_full) {
              if (is_full && !retry_timeout_for(queue)) park(worker, queue);
            }};
    if (uses_link(queue) && !is_read_twice(queue) && !is_read_over_mqtt(queue))
      request.takes = [](Message& message) {
        complete_amqp10_delivery(message);
        return true;
      };
    if (options_.to_rabbitmq_4 && keeps_slices()) {
      request.needs_second_destination = needs_amqp10;
      request.open_second_destination = [this, &worker, &queue] {
        return open_link(worker, queue);
      };
    }
    return request;
  }

  // Empty if the stream delivers nothing.
  static asio::awaitable<Outcome<std::optional<std::uint64_t>>> first_offset(
      TransferEngine& engine, shovel::TransferEnd* source, std::string stream) {
    std::optional<std::uint64_t> first;
    TransferRequest request{.source = source,
                            .queue = std::move(stream),
                            .arguments = {{"x-stream-offset", "first"}},
                            .window = 1,
                            .until_drained = true};
    request.address = [&](const Message& message) {
      first = offset_of(message);
      return false;
    };
    const Outcome<TransferResult> result = co_await engine.transfer(std::move(request));
    if (!result) co_return std::unexpected(result.error());
    co_return first;
  }

  asio::awaitable<Outcome<>> verify_copy(TransferEngine& engine, shovel::TransferEnd* source,
                                         const Task& task, StreamPosition position) {
    if (task.length == 0 && position.gap_size == 0) co_return Outcome<>();
    const auto first = co_await first_offset(engine, source, task.queue.name);
    if (!first) co_return without_value(first);
    const std::uint64_t missing = undelivered_offsets(
        std::max(task.length, *first ? 0 : position.gap_size), *first, position);
    if (missing > 0)
      add_discrepancy(task.queue,
                      {fmt::format("the source did not deliver {} or more of its offsets, which "
                                   "may be compressed batches or consumers' stored offsets",
                                   missing),
                       *first && position.gap_end > **first});
    co_return Outcome<>();
  }

  // Only the source's errors end the transfer of this stream. After others, the next round resumes.
  asio::awaitable<Outcome<TransferResult>> copy_with_offsets(Worker& worker, const Task& task,
                                                             StreamCopy& copy) {
    const Queue& stream = task.queue;
    shovel::Link* const link = uses_link(stream) ? worker.connections.link() : nullptr;
    const auto prepare = [&](Message& message) {
      if (link != nullptr) complete_amqp10_delivery(message);
      prepare_slice(message, stream, worker.engine.destination());
    };
    const std::uint64_t before = copy.copied();
    Outcome<> done = copy.begin();
    if (done)
      done = co_await read_over_amqp(worker.engine, {link, prepare, options_.from_rabbitmq},
                                     copy.job(), copy.sink());
    const bool is_source_error = !done && done.error().starts_with("the source: ");
    if (done || is_source_error)
      if (Outcome<> ended = copy.end(0); done) done = std::move(ended);
    queue_states_[name_of(stream)].moved += copy.copied() - before;
    if (!done && !is_source_error) add_discrepancy(stream, {done.error()});
    if (done && task.verify != Verify::no && !stopped)
      if (auto read = co_await verify_copy(worker.engine, link, task, copy.job().position); !read)
        co_return std::unexpected(read.error());
    if (is_source_error) co_return std::unexpected(done.error());
    co_return TransferResult::done;
  }

  // Acknowledging removes nothing from a stream, so the position is saved before each
  // acknowledgement instead. It is therefore at most one window behind.
  asio::awaitable<Outcome<TransferResult>> copy(TransferEngine& engine, const Task& task,
                                                TransferRequest request) {
    const Queue& stream = task.queue;
    StreamPosition position = checkpoint_.stream_position(stream).value_or(StreamPosition());
    const std::uint64_t maybe_sent_end = position.sent;
    Outcome<> saved;
    shovel::TransferEnd* const source = request.source;
    std::uint64_t expected = position.next;
    std::optional<std::uint64_t> last_tag;  // AMQP 1.0 counts from any number, in 32 bits
    const auto write = [&](std::uint64_t sent) {
      position.sent = std::max(maybe_sent_end, sent);
      return saved = checkpoint_.set(stream, position);
    };
    request.limit.reset();
    request.arguments = {{"x-stream-offset", static_cast<std::int64_t>(position.next)}};
    request.address = [&, address = request.address](Message& message) {
      message.offset = offset_of(message);
      if (!last_tag) last_tag = message.tag - 1;
      // Warren skips only offsets that compaction has removed.
      if (options_.from_rabbitmq && message.offset > expected) {
        position.gap_end = message.offset;
        position.gap_size = message.offset - expected;
      }
      expected = message.offset + 1;
      message.redelivered = message.offset < maybe_sent_end;
      if (message.offset >= position.sent && !write(message.offset + options_.window)) return false;
      return address(message);
    };
    request.save_position = [&](const Message& last) {
      position.next = last.offset + 1;
      const auto count = static_cast<std::uint32_t>(last.tag - *std::exchange(last_tag, last.tag));
      if (position.is_new && !checkpoint_.is_cut_over(stream.vhost)) position.shared += count;
      return write(std::max(position.sent, position.next + options_.window));
    };
    const Outcome<TransferResult> result = co_await engine.transfer(std::move(request));
    if (saved && result == TransferResult::done && position.sent != maybe_sent_end)
      (void)write(position.next);
    if (saved && result == TransferResult::done && task.verify != Verify::no && !stopped)
      saved = co_await verify_copy(engine, source, task, position);
    co_return saved ? result : std::unexpected(saved.error());
  }

  // What is remembered about a queue between rounds.
  struct QueueState {
    std::uint64_t moved = 0;
    int empty_reads = 0;
    std::string obstacle;  // why its next message cannot move
    Protocol preview_protocol = Protocol::amqp091;
    bool deferred = false, failed = false;
    bool is_unreadable = false;    // for streams
    bool is_full = false;          // a parked worker waits for room in it
    bool lost_while_full = false;  // that worker lost a connection
  };

  Options options_;
  Checkpoint& checkpoint_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_guard_{io_.get_executor()};
  const std::shared_ptr<Budget> budget_ = std::make_shared<Budget>(Budget{budget_bytes});
  std::list<Worker> workers_, waiting_;
  Outcome<> outcome_;  // of run()
  std::deque<Task> tasks_;
  std::map<std::string, QueueState> queue_states_;
  RoundResult round_result_;
  Clock::time_point next_report_;
};

QueueTransfer::QueueTransfer(Options options, Checkpoint& checkpoint)
    : impl_(std::make_unique<Impl>(std::move(options), checkpoint)) {}

QueueTransfer::~QueueTransfer() = default;

Outcome<> QueueTransfer::check_vhost(const std::string& vhost,
                                     const std::vector<Queue>& auto_delete) {
  return impl_->check_vhost(vhost, auto_delete);
}

Outcome<RoundResult> QueueTransfer::round(const std::vector<Queue>& queues, const Routes& routes,
                                          Verify verify) {
  return impl_->round(queues, routes, verify);
}

void QueueTransfer::begin_cutover() {
  impl_->after_cutover = true;
}

void QueueTransfer::run_for(std::chrono::milliseconds time) {
  impl_->run_for(time);
}

bool QueueTransfer::poll(std::uint64_t waiting) {
  return impl_->poll(waiting);
}

void QueueTransfer::add_moved(std::uint64_t messages) {
  impl_->progress.moved += messages;
  impl_->progress.waiting -= std::min(impl_->progress.waiting, messages);
}

void QueueTransfer::disconnect_idle() {
  impl_->disconnect_idle();
}

void QueueTransfer::finish() {
  impl_->finish();
}

std::size_t QueueTransfer::source_connections() const {
  return impl_->source_connections();
}

const Progress& QueueTransfer::progress() const {
  return impl_->progress;
}

bool QueueTransfer::is_stopped() const {
  return impl_->stopped;
}

}  // namespace warren::migration
