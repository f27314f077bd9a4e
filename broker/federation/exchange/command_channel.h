// CommandChannel: the channel on which an exchange link declares, binds and deletes at its
// upstream. It is on a shared connection, and is opened again after an error. One coroutine at a
// time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/shovel/channel.h"

namespace warren::federation {

class CommandChannel {
 public:
  template <typename T = void>
  using Pending = boost::asio::awaitable<shovel::Outcome<T>>;

  // `event` is notified for each reply. The upstream lists the connection under `name`.
  CommandChannel(std::shared_ptr<shovel::AsyncEvent> event,
                 std::shared_ptr<shovel::ConnectionPool> pool, amqp_client::Uri uri,
                 std::string name);

  // Does nothing if the channel is open.
  Pending<> open();
  // For pipelined requests. REQUIRES: open() has succeeded.
  shovel::Channel& channel() { return *channel_; }
  // Opens the channel if necessary.
  template <typename Reply>
  Pending<Reply> call(amqp::Method request);
  // The code with which the upstream has refused the last request, or 0 if the connection failed.
  std::uint16_t refusal() const { return channel_ ? channel_->inbox().code : 0; }
  bool is_not_found() const { return refusal() == 404; }

  Pending<bool> has_exchange(std::string name);
  // Returns false if the upstream does not know the exchange's type.
  Pending<bool> declare_exchange(amqp::ExchangeDeclare declare);

  // Closes the channel until the next request.
  void release() { channel_.reset(); }
  // Makes the pending request and all later ones fail.
  void abort();

 private:
  Pending<bool> declare_on_own_connection(amqp::ExchangeDeclare declare);

  const std::shared_ptr<shovel::AsyncEvent> event_;
  const std::shared_ptr<shovel::ConnectionPool> pool_;
  const amqp_client::Uri uri_;
  const std::string name_;
  std::unique_ptr<shovel::Channel> channel_, unshared_;
  bool is_aborted_ = false;
};

template <typename Reply>
CommandChannel::Pending<Reply> CommandChannel::call(amqp::Method request) {
  if (const shovel::Outcome<> opened = co_await open(); !opened)
    co_return std::unexpected(opened.error());
  co_return co_await channel_->call<Reply>(std::move(request));
}

}  // namespace warren::federation
