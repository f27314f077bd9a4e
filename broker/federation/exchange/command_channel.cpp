#include "broker/federation/exchange/command_channel.h"

#include "broker/amqp_codec/table.h"

namespace warren::federation {

namespace {

constexpr std::chrono::milliseconds probe_poll_interval{50};

}  // namespace

CommandChannel::CommandChannel(std::shared_ptr<shovel::AsyncEvent> event,
                               std::shared_ptr<shovel::ConnectionPool> pool, amqp_client::Uri uri,
                               std::string name)
    : event_(std::move(event)),
      pool_(std::move(pool)),
      uri_(std::move(uri)),
      name_(std::move(name)) {}

CommandChannel::Pending<> CommandChannel::open() {
  if (is_aborted_) co_return shovel::fault("stopped");
  if (channel_ && channel_->inbox().error.empty()) co_return shovel::Outcome<>();
  if (channel_ && channel_->is_connected()) co_return co_await channel_->reopen();
  channel_ = std::make_unique<shovel::Channel>(event_, nullptr, name_, pool_, shovel::Side::source);
  co_return co_await channel_->open(uri_);
}

CommandChannel::Pending<bool> CommandChannel::has_exchange(std::string name) {
  const auto found = co_await call<amqp::ExchangeDeclareOk>(
      amqp::ExchangeDeclare{.exchange = std::move(name), .type = "direct", .passive = true});
  if (found || is_not_found()) co_return found.has_value();
  co_return std::unexpected(found.error());
}

// A broker answers an unknown type, or a frame that is too large, by closing the connection with
// the channels of all other links. So the first declare of a plugin's type has a connection of its
// own, and the links on the shared connection wait for its result.
CommandChannel::Pending<bool> CommandChannel::declare_exchange(amqp::ExchangeDeclare declare) {
  const std::string known = "has " + declare.type, probing = "probes " + declare.type;
  for (;;) {
    if (const shovel::Outcome<> opened = co_await open(); !opened)
      co_return std::unexpected(opened.error());
    if (!channel_->connection_facts()[probing]) break;
    co_await event_->wait(shovel::Clock::now() + probe_poll_interval);
  }
  auto& facts = channel_->connection_facts();
  if (facts.contains(known) && !facts[known]) co_return false;
  if (amqp::encode_table(declare.arguments).size() > channel_->properties_limit() / 2)
    co_return co_await declare_on_own_connection(std::move(declare));
  if (facts.contains(known) || !declare.type.starts_with("x-")) {
    const auto declared = co_await call<amqp::ExchangeDeclareOk>(std::move(declare));
    if (!declared) co_return std::unexpected(declared.error());
    co_return true;
  }
  facts[probing] = true;
  shovel::Outcome<bool> has_type = co_await declare_on_own_connection(std::move(declare));
  facts[probing] = false;
  if (has_type) facts[known] = *has_type;
  co_return has_type;
}

CommandChannel::Pending<bool> CommandChannel::declare_on_own_connection(
    amqp::ExchangeDeclare declare) {
  unshared_ = std::make_unique<shovel::Channel>(event_, nullptr, name_);
  shovel::Outcome<> done = co_await unshared_->open(uri_, pool_->connect_in_process());
  bool lacks_type = false;
  if (done) {
    done = shovel::without_value(
        co_await unshared_->call<amqp::ExchangeDeclareOk>(std::move(declare)));
    // RabbitMQ 4 closes only the channel, and calls the type invalid or unknown.
    lacks_type = !done && (unshared_->connection_close_code() == 503 ||
                           done.error().contains(" exchange type '"));
    co_await unshared_->disconnect();
  }
  unshared_.reset();
  if (done || lacks_type) co_return !lacks_type;
  co_return std::unexpected(done.error());
}

void CommandChannel::abort() {
  is_aborted_ = true;
  if (channel_) channel_->close("stopped");
  if (unshared_) unshared_->close("stopped");
  event_->notify();
}

}  // namespace warren::federation
