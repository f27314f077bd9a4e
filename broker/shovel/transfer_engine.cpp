#include "broker/shovel/transfer_engine.h"

#include <algorithm>

#include "broker/shovel/amqp10/link.h"
#include "broker/shovel/drain_detector.h"
#include "broker/shovel/refusal_risk.h"
#include "broker/shovel/retry_schedule.h"
#include "broker/shovel/window.h"

namespace warren::shovel {

namespace {

constexpr std::size_t max_window_bytes = 16u << 20;
constexpr std::chrono::milliseconds poll_interval{100};
constexpr std::chrono::seconds late_confirm_timeout{10};

std::unique_ptr<TransferEnd> make_end(const std::shared_ptr<AsyncEvent>& event,
                                      const std::shared_ptr<Allowance>& allowance,
                                      const std::string& name,
                                      const std::optional<std::string>& address,
                                      bool wants_native_frames) {
  if (address) return std::make_unique<Link>(event, allowance, name, *address);
  return std::make_unique<Channel>(event, allowance, name, wants_native_frames);
}

}  // namespace

// The state of one call of transfer().
class TransferEngine::Transfer {
 public:
  Transfer(TransferEngine& engine, TransferRequest request)
      : engine_(engine),
        from_(request.source != nullptr ? *request.source : *engine.source_),
        request_(std::move(request)),
        limit_(request_.limit.value_or(UINT64_MAX)),
        prefetch_(std::min<std::uint64_t>(request_.window, limit_)),
        drain_detector_(request_.has_other_consumers),
        is_collecting_(request_.waits_for_all) {}

  asio::awaitable<Outcome<TransferResult>> run() {
    if (const Outcome<> selected = co_await select_confirms(); !selected)
      co_return std::unexpected(selected.error());
    if (!request_.by_get)
      if (const Outcome<> started = co_await consume(); !started)
        co_return std::unexpected(started.error());
    for (;;) {
      if (const Outcome<> stepped = step(); !stepped) {
        if (request_.save_position && !from_.inbox().error.empty()) co_await save_late_confirms();
        co_return std::unexpected(stepped.error());
      }
      if (!to().inbox().error.empty()) {
        if (const Outcome<> recovered = co_await recover(); !recovered)
          co_return std::unexpected(recovered.error());
      } else if (uses_second_ && second_ == nullptr) {
        const Outcome<TransferEnd*> opened = co_await request_.open_second_destination();
        if (!opened) co_return fault("the destination, {}", opened.error());
        second_ = *opened;
      } else if (is_over()) {
        co_return finish();
      } else if (!from_.resume() && from_.inbox().error.empty()) {
        if (!request_.reconnect && is_stuck()) co_return fault("{}", from_.inbox().problem);
        co_await engine_.event_->wait(next_wakeup());
      }
    }
  }

 private:
  enum class Flow : std::uint8_t { open, cancelling, closed };

  struct Refusal {
    Clock::time_point since = Clock::now();
    RetrySchedule schedule;
  };

  TransferEnd& to() {
    return uses_second_ && second_ != nullptr ? *second_ : *engine_.destination_;
  }

  void process_confirms() {
    for (const Confirm& confirm : std::exchange(to().inbox().confirms, {}))
      window_.confirm(confirm.sequence, confirm.multiple, confirm.accepted, confirm.first);
  }

  // A stream position can be saved without the source. Waiting for the outstanding confirms avoids
  // copying a whole window twice after the source has failed.
  asio::awaitable<void> save_late_confirms() {
    const Clock::time_point deadline = Clock::now() + late_confirm_timeout;
    while (window_.unconfirmed() > 0 && to().inbox().error.empty() && Clock::now() < deadline) {
      co_await engine_.event_->wait(deadline);
      process_confirms();
    }
    if (const std::size_t count = window_.ackable();
        count > 0 && request_.save_position(window_.release(count)))
      request_.on_transferred(count);
  }

  Outcome<> step() {
    process_confirms();
    process_replies();
    if (!from_.inbox().error.empty()) return fault("the source: {}", from_.inbox().error);
    paused_ = engine_.allowance_->is_paused();
    if (!paused_) {
      if (to().inbox().error.empty()) publish();
      update_consumer();
      if (Outcome<> saved = acknowledge(); !saved) return saved;
      if (request_.by_get) get();
    } else if (engine_.allowance_->may_finish()) {
      if (Outcome<> saved = acknowledge(); !saved) return saved;
    }
    if (to().is_blocked_on_memory()) spool_bodies();
    engine_.pending_ = window_.size() - window_.ackable();
    to().flush();
    from_.flush();
    return {};
  }

  Clock::time_point next_wakeup() const {
    if (paused_ || request_.until_drained || !from_.inbox().problem.empty())
      return Clock::now() + poll_interval;
    const auto retry = refusal_ ? refusal_->schedule.paused_until() : std::nullopt;
    return retry.value_or(Clock::time_point::max());
  }

  // The next delivery cannot be read, and all earlier ones are confirmed.
  bool is_stuck() const {
    return !from_.inbox().problem.empty() && from_.inbox().messages.empty() &&
           window_.ackable() == window_.size();
  }

  asio::awaitable<Outcome<>> select_confirms() {
    const auto selected = co_await to().select_confirms();
    if (!selected) co_return fault("the destination: {}", selected.error());
    co_return Outcome<>();
  }

  asio::awaitable<Outcome<>> recover() {
    Outcome<> done = fault("the destination: {}", to().inbox().error);
    if (request_.reconnect && !engine_.stopping_) done = co_await request_.reconnect(done.error());
    if (done) done = co_await select_confirms();
    if (!done) {
      acknowledge_out_of_order();
      co_return done;
    }
    window_.refuse_unconfirmed();
    refusal_ = Refusal{.schedule = RetrySchedule(request_.may_fan_out)};
    refusal_->schedule.isolate(window_.refused());
    co_return done;
  }

  // The destination may be this node, and these bodies could keep its memory alarm from clearing. A
  // body that cannot be written stays in memory, within the budget.
  void spool_bodies() {
    const std::string& directory = engine_.allowance_->spool_directory();
    std::shared_ptr<SpoolFile> file = spool_.lock();
    bool can_write = !directory.empty();
    const std::function<void(Body&)> spool = [&](Body& body) {
      if (!can_write || body.bytes_in_memory() == 0) return;
      if (!file) spool_ = file = SpoolFile::create(directory).value_or(nullptr);
      can_write = file && body.spool(file);
    };
    // The body that is being published is in the window too, and needs only one copy in the file.
    Body in_memory, in_file;
    to().for_each_body([&](Body& body) {
      in_memory = body;
      spool(body);
      in_file = body;
    });
    window_.for_each_body([&](Body& body) {
      if (body.bytes_in_memory() > 0 && body.memory().data() == in_memory.memory().data())
        body = in_file;
      spool(body);
    });
    from_.for_each_body(spool);
  }

  asio::awaitable<Outcome<>> consume() {
    const Outcome<> started = co_await from_.subscribe(
        {request_.queue, request_.arguments, static_cast<std::uint16_t>(prefetch_), limit_});
    if (!started) co_return fault("the source: {}", started.error());
    co_return Outcome<>();
  }

  std::uint64_t consumed() const { return acknowledged_ + left_ + window_.size(); }
  std::uint64_t arrived() const { return consumed() + from_.inbox().messages.size(); }
  bool wants_more() const { return !deferred_ && consumed() < limit_; }

  bool is_over() const {
    const bool silent = flow_ == Flow::closed && (!request_.by_get || gets_ == arrived());
    return silent && window_.unconfirmed() == 0 &&
           (deferred_ ||
            (window_.size() == 0 && (from_.inbox().messages.empty() || !wants_more())));
  }

  TransferResult finish() {
    if (!deferred_) return TransferResult::done;
    acknowledge_out_of_order();
    return refusal_ ? TransferResult::refused : TransferResult::deferred;
  }

  // Otherwise these messages would be transferred twice. A stream position cannot record gaps.
  void acknowledge_out_of_order() {
    if (paused_ || request_.save_position || !from_.inbox().error.empty()) return;
    for (const std::uint64_t tag : window_.accepted_out_of_order()) {
      from_.acknowledge(tag);
      request_.on_transferred(1);
    }
  }

  void process_replies() {
    for (auto& replies = from_.inbox().replies; !replies.empty(); replies.pop_front()) {
      if (std::holds_alternative<amqp::BasicCancelOk>(replies.front())) flow_ = Flow::closed;
      if (std::holds_alternative<amqp::BasicGetEmpty>(replies.front())) {
        flow_ = Flow::closed;
        --gets_;
      }
      if (std::holds_alternative<amqp::BasicQosOk>(replies.front()))
        drain_detector_.on_reply(Clock::now());
      if (const auto* queue = std::get_if<amqp::QueueDeclareOk>(&replies.front()))
        drain_detector_.on_counts(Clock::now(), queue->message_count, queue->consumer_count);
    }
  }

  void publish() {
    if (window_.refused() > 0) return republish();
    // New messages must not overtake the republished ones.
    if (refusal_ && window_.unconfirmed() > 0) return;
    if (std::exchange(refusal_, std::nullopt) && request_.on_full) request_.on_full(false);
    std::deque<Message>& waiting = from_.inbox().messages;
    is_collecting_ &= arrived() < limit_ && flow_ == Flow::open && !from_.is_paused();
    while (!is_collecting_ && wants_more() && !waiting.empty() &&
           window_.bytes() < max_window_bytes) {
      if (!is_taken_ && request_.takes && !request_.takes(waiting.front())) {
        waiting.pop_front();
        ++left_;
        continue;
      }
      is_taken_ = true;
      if (!select_destination(waiting.front()) || !can_publish()) return;
      if (request_.reconnect && !risk_.may_publish(waiting.front(), window_.unconfirmed())) return;
      Message message = std::move(waiting.front());
      waiting.pop_front();
      is_taken_ = false;
      if (!request_.address(message)) {
        deferred_ = true;
        return;
      }
      const std::uint64_t sequence = to().publish(message, request_.mandatory);
      window_.add(std::move(message), sequence);
    }
  }

  // Returns false if the message must wait. Only one destination has unconfirmed messages.
  bool select_destination(const Message& message) {
    if (!request_.needs_second_destination) return true;
    const bool needs_second = request_.needs_second_destination(message);
    if (window_.unconfirmed() == 0) uses_second_ = needs_second;
    return uses_second_ == needs_second && (!uses_second_ || second_ != nullptr);
  }

  bool can_publish() { return to().inbox().error.empty() && !to().is_congested(); }

  // A refused message is kept here, because requeueing it would count against its delivery limit.
  void republish() {
    if (!refusal_) refusal_ = Refusal{.schedule = RetrySchedule(request_.may_fan_out)};
    const Clock::time_point now = Clock::now();
    deferred_ |= engine_.stopping_ ||
                 (request_.retry_timeout && now > refusal_->since + *request_.retry_timeout);
    if (deferred_ || window_.unconfirmed() > 0 || !can_publish()) return;
    const std::size_t due = refusal_->schedule.due(now, window_.refused());
    if (due == 0) return request_.on_full ? request_.on_full(true) : void();
    window_.republish([&](const Message& message) -> std::optional<std::uint64_t> {
      if (window_.unconfirmed() == due || !can_publish()) return std::nullopt;
      return to().publish(message, request_.mandatory);
    });
    refusal_->schedule.on_published(window_.refused());
  }

  void update_consumer() {
    if (!wants_more()) from_.discard_deliveries();
    if (deferred_ && request_.by_get) gets_ = arrived();
    if (flow_ != Flow::open) return;
    const bool stops = engine_.stopping_ && !request_.consumes_despite_stop;
    if (wants_more() && !stops && !is_drained()) return;
    flow_ = !request_.by_get && from_.cancel() ? Flow::cancelling : Flow::closed;
  }

  bool is_drained() {
    if (!request_.until_drained || request_.by_get) return false;
    if (request_.source != nullptr) return from_.is_drained();
    const DrainDetector::Step step =
        drain_detector_.next(Clock::now(), arrived(), acknowledged_ + prefetch_);
    if (step != DrainDetector::Step::probe)
      return step == DrainDetector::Step::drained && window_.unconfirmed() == 0;
    // Without a limit the source is a stream. Probe it with basic.qos: its length does not tell how
    // much is left.
    if (request_.limit)
      engine_.source().send(amqp::QueueDeclare{.queue = request_.queue, .passive = true});
    else
      engine_.source().send(amqp::BasicQos{0, static_cast<std::uint16_t>(prefetch_)});
    return false;
  }

  void get() {
    for (; flow_ == Flow::open && gets_ < std::min(limit_, acknowledged_ + prefetch_); ++gets_)
      engine_.source().send(amqp::BasicGet{.queue = request_.queue});
  }

  Outcome<> acknowledge() {
    std::uint64_t count = window_.ackable();
    const bool flows = flow_ != Flow::closed && to().inbox().error.empty();
    // An acknowledgement grants credit. Grant none beyond the limit, because a delivery that races
    // with basic.cancel is requeued and counts as redelivered.
    if (flows && request_.until_drained && !request_.by_get && request_.source == nullptr)
      count = flow_ == Flow::open ? std::min(count, limit_ - prefetch_ - acknowledged_) : 0;
    if (count == 0 || (flows && request_.save_position && count < prefetch_ / 2)) return {};
    if (left_ > 0) return acknowledge_each(count);
    const Message last = window_.release(count);
    if (request_.save_position)
      if (Outcome<> saved = request_.save_position(last); !saved) return saved;
    from_.acknowledge_through(last, count);
    acknowledged_ += count;
    request_.on_transferred(count);
    return {};
  }

  // A cumulative acknowledgement would include the messages that were left.
  Outcome<> acknowledge_each(std::uint64_t count) {
    for (std::uint64_t done = 0; done < count; ++done)
      from_.acknowledge(window_.release(1).tag);
    acknowledged_ += count;
    request_.on_transferred(count);
    return {};
  }

  TransferEngine& engine_;
  TransferEnd& from_;
  const TransferRequest request_;
  const std::uint64_t limit_, prefetch_;
  Window window_;
  Flow flow_ = Flow::open;
  DrainDetector drain_detector_;
  std::optional<Refusal> refusal_;
  RefusalRisk risk_;
  std::weak_ptr<SpoolFile> spool_;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t gets_ = 0;  // basic.get requests sent, except those with no message to keep
  std::uint64_t left_ = 0;  // see TransferRequest::takes
  TransferEnd* second_ = nullptr;
  bool deferred_ = false, paused_ = false, uses_second_ = false;
  bool is_collecting_;     // see TransferRequest::waits_for_all
  bool is_taken_ = false;  // TransferRequest::takes has accepted the first waiting message
};

TransferEngine::TransferEngine(const asio::any_io_executor& executor,
                               std::shared_ptr<Budget> budget, ConnectInProcess connect_in_process,
                               LinkAddresses addresses)
    : event_(std::make_shared<AsyncEvent>(executor)),
      allowance_(std::make_shared<Allowance>(std::move(budget))),
      connect_in_process_(std::move(connect_in_process)),
      addresses_(std::move(addresses)) {}

Channel& TransferEngine::source() {
  CHECK(!addresses_.source, "the source uses AMQP 1.0");
  return static_cast<Channel&>(*source_);
}

Channel& TransferEngine::destination() {
  CHECK(!addresses_.destination, "the destination uses AMQP 1.0");
  return static_cast<Channel&>(*destination_);
}

asio::awaitable<Outcome<>> TransferEngine::open(Uri from, Uri to, std::string name) {
  if (!source_ || !source_->is_connected()) {
    if (source_) source_->discard_deliveries();
    source_ = make_end(event_, allowance_, name, addresses_.source, wants_native_frames_);
    if (const Outcome<> opened = co_await source_->open(std::move(from), connect_in_process_);
        !opened)
      co_return fault("the source, {}", opened.error());
  }
  if (destination_ && destination_->is_connected()) co_return Outcome<>();
  co_return co_await open_destination(std::move(to), std::move(name));
}

asio::awaitable<Outcome<>> TransferEngine::open_destination(Uri to, std::string name) {
  destination_ = make_end(event_, nullptr, name, addresses_.destination, wants_native_frames_);
  const Outcome<> opened = co_await destination_->open(std::move(to), connect_in_process_);
  if (!opened) co_return fault("the destination, {}", opened.error());
  co_return opened;
}

asio::awaitable<Outcome<>> TransferEngine::reopen_destination(Uri to, std::string name) {
  co_await destination_->disconnect();
  if (stopping_) co_return fault("stopped");
  co_return co_await open_destination(std::move(to), std::move(name));
}

asio::awaitable<Outcome<TransferResult>> TransferEngine::transfer(TransferRequest request) {
  TransferEnd* const other_source = request.source;
  const Outcome<TransferResult> result = co_await Transfer(*this, std::move(request)).run();
  pending_ = 0;
  if (!result) (void)co_await destination_->reopen();
  TransferEnd& source = other_source != nullptr ? *other_source : *source_;
  if (const Outcome<> reopened = co_await source.reopen(); result && !reopened)
    co_return fault("the source: {}", reopened.error());
  co_return result;
}

asio::awaitable<void> TransferEngine::disconnect() {
  if (source_) co_await source_->disconnect();
  if (destination_) co_await destination_->disconnect();
  if (source_) source_->discard_deliveries();
  source_.reset();
  destination_.reset();
}

void TransferEngine::request_stop() {
  stopping_ = true;
  event_->notify();
}

void TransferEngine::abort() {
  request_stop();
  if (source_) source_->close("stopped");
  if (destination_) destination_->close("stopped");
}

asio::awaitable<Outcome<QueueStatus>> inspect_queue(Channel& channel, std::string queue) {
  const auto found = co_await channel.call<amqp::QueueDeclareOk>(
      amqp::QueueDeclare{.queue = std::move(queue), .passive = true});
  if (found) co_return QueueStatus{found->message_count, found->consumer_count};
  const QueueStatus refused{.refusal = channel.inbox().code, .reason = found.error()};
  if (const Outcome<> reopened = co_await channel.reopen(); !reopened)
    co_return std::unexpected(reopened.error());
  co_return refused;
}

}  // namespace warren::shovel
