#include "broker/shovel/transfer/transfer.h"

#include <algorithm>
#include <utility>

#include "broker/shovel/transfer/hand_back.h"

namespace warren::shovel {

namespace {

constexpr std::size_t max_window_bytes = 16u << 20;
constexpr std::chrono::milliseconds poll_interval{100};
constexpr std::chrono::seconds late_confirm_timeout{10};

}  // namespace

Transfer::Transfer(TransferEngine& engine, TransferStatus& status, TransferRequest request,
                   bool is_controlled)
    : engine_(engine),
      status_(status),
      request_(std::move(request)),
      source_(engine, status, request_, window_, is_controlled),
      from_(source_.end()),
      is_collecting_(request_.waits_for_all) {}

asio::awaitable<Outcome<TransferResult>> Transfer::run() {
  if (const Outcome<> selected = co_await select_confirms(); !selected)
    co_return std::unexpected(selected.error());
  if (const Outcome<> started = co_await source_.start(); !started)
    co_return std::unexpected(started.error());
  const Outcome<TransferResult> result = co_await forward();
  if (request_.rescue != nullptr && result != TransferResult::done)
    co_await hand_back({request_, source_, window_, engine_.event(), is_taken_});
  co_return result;
}

asio::awaitable<Outcome<TransferResult>> Transfer::forward() {
  for (;;) {
    if (const Outcome<> stepped = step(); !stepped) {
      status_.has_lost_source_while_stalled |= refusal_ || to().is_blocked();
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
      co_await engine_.event().wait(next_wakeup());
    }
  }
}

TransferEnd& Transfer::to() {
  return uses_second_ && second_ != nullptr ? *second_ : engine_.destination_end();
}

Outcome<> Transfer::step() {
  process_confirms();
  if (Outcome<> processed = source_.process_replies(); !processed) return processed;
  const Allowance& allowance = *engine_.allowance();
  paused_ = allowance.is_paused();
  if (request_.rescue != nullptr) {
    if (!to().inbox().error.empty()) return fault("the destination: {}", to().inbox().error);
    if (status_.is_stopping || (request_.has_enough && request_.has_enough())) source_.end_credit();
  }
  if (!paused_) {
    if (to().inbox().error.empty()) publish();
    source_.update_consumer(refusal_.has_value());
  }
  const bool keeps_credit_exact = to().inbox().error.empty() || request_.rescue != nullptr;
  if (!paused_ || allowance.may_finish())
    if (Outcome<> saved = source_.acknowledge(keeps_credit_exact); !saved) return saved;
  if (!paused_) source_.get();
  if (to().is_blocked_on_memory()) spool_bodies();
  status_.pending = window_.size() - window_.ackable();
  if (request_.ack_mode == AckMode::no_ack) from_.flush();
  to().flush();
  from_.flush();
  return {};
}

Clock::time_point Transfer::next_wakeup() const {
  if (paused_ || request_.until_drained || !from_.inbox().problem.empty())
    return Clock::now() + poll_interval;
  auto retry = refusal_ ? refusal_->schedule.paused_until() : std::nullopt;
  // A retry that is due may have to wait for a congested destination.
  if (retry && *retry <= Clock::now()) retry = Clock::now() + poll_interval;
  return std::min(retry.value_or(Clock::time_point::max()), source_.next_wakeup());
}

// The next delivery cannot be read, and all earlier ones are confirmed.
bool Transfer::is_stuck() const {
  return !from_.inbox().problem.empty() && from_.inbox().messages.empty() &&
         window_.ackable() == window_.size();
}

bool Transfer::is_over() const {
  if (is_deferred_ && request_.rescue != nullptr) return window_.unconfirmed() == 0;
  return source_.has_ended() && window_.unconfirmed() == 0 &&
         (is_deferred_ ||
          (window_.size() == 0 && (from_.inbox().messages.empty() || !source_.wants_more())));
}

TransferResult Transfer::finish() {
  if (!is_deferred_) return TransferResult::done;
  if (!paused_ && request_.rescue == nullptr) source_.acknowledge_out_of_order();
  return refusal_ ? TransferResult::refused : TransferResult::deferred;
}

void Transfer::defer() {
  is_deferred_ = true;
  if (request_.rescue != nullptr)
    source_.end_credit();
  else
    source_.defer();
}

asio::awaitable<Outcome<>> Transfer::select_confirms() {
  const auto selected = co_await to().select_confirms();
  if (!selected) co_return fault("the destination: {}", selected.error());
  co_return Outcome<>();
}

void Transfer::process_confirms() {
  std::vector<Confirm>& confirms = to().inbox().confirms;
  for (const Confirm& confirm : confirms) {
    window_.confirm(confirm.sequence, confirm.multiple, confirm.accepted, confirm.first,
                    confirm.retry_token);
    if (!confirm.accepted) status_.retries_duplicate = request_.may_fan_out && !confirm.retry_token;
  }
  confirms.clear();
}

// A stream position can be saved without the source. Waiting for the outstanding confirms avoids
// copying a whole window twice after the source has failed.
asio::awaitable<void> Transfer::save_late_confirms() {
  const Clock::time_point deadline = Clock::now() + late_confirm_timeout;
  while (window_.unconfirmed() > 0 && to().inbox().error.empty() && Clock::now() < deadline) {
    co_await engine_.event().wait(deadline);
    process_confirms();
  }
  if (const std::size_t count = window_.ackable();
      count > 0 && request_.save_position(window_.release(count)))
    request_.on_transferred(count);
}

asio::awaitable<Outcome<>> Transfer::recover() {
  Outcome<> done = fault("the destination: {}", to().inbox().error);
  if (request_.reconnect && !status_.is_stopping) done = co_await request_.reconnect(done.error());
  if (done) done = co_await select_confirms();
  if (!done) {
    if (!paused_ && request_.rescue == nullptr) source_.acknowledge_out_of_order();
    co_return done;
  }
  window_.refuse_unconfirmed();
  refusal_.emplace(Refusal{.schedule = RetrySchedule()});
  refusal_->schedule.isolate(window_.refused());
  co_return done;
}

// The destination may be this node, and these bodies could keep its memory alarm from clearing. A
// body that cannot be written stays in memory, within the budget.
void Transfer::spool_bodies() {
  const std::string& directory = engine_.allowance()->spool_directory();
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

void Transfer::publish() {
  if (window_.refused() > 0) return republish();
  // New messages must not overtake the republished ones.
  if (refusal_ && window_.unconfirmed() > 0) return;
  if (std::exchange(refusal_, std::nullopt) && request_.on_full) request_.on_full(false);
  if (is_deferred_ || source_.holds_back()) return;
  std::deque<Message>& waiting = from_.inbox().messages;
  is_collecting_ = is_collecting_ && source_.expects_more();
  // An early acknowledgement grants credit, so the prefetch does not bound the window.
  const std::size_t most = request_.ack_mode == AckMode::on_confirm ? SIZE_MAX : request_.window;
  while (!is_collecting_ && source_.wants_more() && !waiting.empty() &&
         window_.bytes() < max_window_bytes && window_.size() - window_.ackable() < most) {
    if (!is_taken_ && !take(waiting.front())) {
      waiting.pop_front();
      continue;
    }
    is_taken_ = true;
    if (!select_destination(waiting.front()) || !can_publish()) return;
    if (request_.reconnect && !risk_.may_publish(waiting.front(), window_.unconfirmed())) return;
    if (request_.address && !request_.address(waiting.front())) return defer();
    Message message = std::move(waiting.front());
    waiting.pop_front();
    is_taken_ = false;
    const std::uint64_t sequence = to().publish(message, request_.mandatory);
    source_.on_taken(message.tag);
    window_.add(std::move(message), sequence);
  }
}

// Returns false if the message is left at the source, or skipped.
bool Transfer::take(Message& message) {
  if (request_.takes && !request_.takes(message)) {
    source_.on_left();
    return false;
  }
  if (!request_.forwards || request_.forwards(message)) return true;
  source_.on_taken(message.tag);
  window_.skip(message.tag);
  return false;
}

// Returns false if the message must wait. Only one destination has unconfirmed messages.
bool Transfer::select_destination(const Message& message) {
  if (!request_.needs_second_destination) return true;
  const bool needs_second = request_.needs_second_destination(message);
  if (window_.unconfirmed() == 0) uses_second_ = needs_second;
  return uses_second_ == needs_second && (!uses_second_ || second_ != nullptr);
}

bool Transfer::can_publish() {
  return to().inbox().error.empty() && !to().is_congested();
}

// A refused message is kept here, because requeueing it would count against its delivery limit.
void Transfer::republish() {
  if (!refusal_) refusal_.emplace(Refusal{.schedule = RetrySchedule()});
  const Clock::time_point now = Clock::now();
  if (status_.is_stopping || (request_.gives_up && request_.gives_up(now - refusal_->since)))
    defer();
  if (is_deferred_ || window_.unconfirmed() > 0 || !can_publish()) return;
  refusal_->schedule.set_may_duplicate(status_.retries_duplicate);
  const std::size_t due = refusal_->schedule.due(now, window_.refused());
  if (due == 0) return request_.on_full ? request_.on_full(true) : void();
  window_.republish([&](const Message& message) -> std::optional<std::uint64_t> {
    if (window_.unconfirmed() == due || !can_publish()) return std::nullopt;
    return to().publish(message, request_.mandatory);
  });
  refusal_->schedule.on_published(window_.refused());
}

}  // namespace warren::shovel
