#include "broker/shovel/transfer_engine.h"

#include "broker/shovel/amqp10/link.h"
#include "broker/shovel/transfer/transfer.h"

namespace warren::shovel {

TransferEngine::TransferEngine(const asio::any_io_executor& executor,
                               std::shared_ptr<Budget> budget, ConnectInProcess connect_in_process,
                               LinkAddresses addresses)
    : event_(std::make_shared<AsyncEvent>(executor)),
      allowance_(std::make_shared<Allowance>(std::move(budget))),
      connect_in_process_(std::move(connect_in_process)),
      addresses_(std::move(addresses)) {}

TransferEngine::TransferEngine(const asio::any_io_executor& executor,
                               std::shared_ptr<Budget> budget, std::shared_ptr<ConnectionPool> pool)
    : event_(std::make_shared<AsyncEvent>(executor)),
      allowance_(std::make_shared<Allowance>(std::move(budget))),
      pool_(std::move(pool)) {}

Channel& TransferEngine::source() {
  CHECK(!addresses_.source, "the source uses AMQP 1.0");
  return static_cast<Channel&>(*source_);
}

Channel& TransferEngine::destination() {
  CHECK(!addresses_.destination, "the destination uses AMQP 1.0");
  return static_cast<Channel&>(*destination_);
}

void TransferEngine::note_closed_connections() {
  if (pool_ && source_) isolates_source_ = source().may_have_closed_connection();
  if (pool_ && destination_) isolates_destination_ = destination().may_have_closed_connection();
}

void TransferEngine::replace_end(Side side, const std::string& name) {
  note_closed_connections();
  const bool is_source = side == Side::source;
  std::unique_ptr<TransferEnd>& end = is_source ? source_ : destination_;
  const std::shared_ptr<Allowance> allowance = is_source ? allowance_ : nullptr;
  if (const auto& address = is_source ? addresses_.source : addresses_.destination) {
    end = std::make_unique<Link>(event_, allowance, name, *address,
                                 is_source && attaches_on_subscribe_);
  } else if (pool_) {
    auto channel = std::make_unique<Channel>(event_, allowance, name, pool_, side);
    if (is_source ? isolates_source_ : isolates_destination_) channel->avoid_sharing();
    end = std::move(channel);
  } else {
    end = std::make_unique<Channel>(event_, allowance, name, wants_native_frames_);
  }
}

asio::awaitable<Outcome<>> TransferEngine::open(Uri from, Uri to, std::string name) {
  if (!source_ || !source_->is_connected()) {
    if (source_) source_->discard_deliveries();
    replace_end(Side::source, name);
    if (const Outcome<> opened = co_await source_->open(std::move(from), connect_in_process_);
        !opened)
      co_return fault("the source, {}", opened.error());
  }
  if (destination_ && destination_->is_connected()) co_return Outcome<>();
  co_return co_await open_destination(std::move(to), std::move(name));
}

asio::awaitable<Outcome<>> TransferEngine::open_destination(Uri to, std::string name) {
  replace_end(Side::destination, name);
  const Outcome<> opened = co_await destination_->open(std::move(to), connect_in_process_);
  if (!opened) co_return fault("the destination, {}", opened.error());
  co_return opened;
}

asio::awaitable<Outcome<>> TransferEngine::reopen_destination(Uri to, std::string name) {
  co_await destination_->disconnect();
  if (status_.is_stopping) co_return fault("stopped");
  co_return co_await open_destination(std::move(to), std::move(name));
}

asio::awaitable<Outcome<TransferResult>> TransferEngine::transfer(TransferRequest request) {
  TransferEnd* const other_source = request.source;
  const bool is_controlled =
      request.has_demand || (pool_ && !request.limit && !request.until_drained && !other_source);
  const Outcome<TransferResult> result =
      co_await Transfer(*this, status_, std::move(request), is_controlled).run();
  status_.pending = 0;
  status_.is_consuming = false;
  // A shared connection that is blocked would answer only after the alarm.
  if (!result && pool_ && destination_->is_blocked()) destination_->close("closed");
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
  note_closed_connections();
  source_.reset();
  destination_.reset();
}

void TransferEngine::request_stop() {
  status_.is_stopping = true;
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
