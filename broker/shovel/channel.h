// Channel: an AMQP 0-9-1 source or destination: one channel, on a connection of its own or on one
// of a ConnectionPool. One thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/amqp_client/connection.h"
#include "broker/shovel/connection_pool.h"
#include "broker/shovel/delivery_reader.h"
#include "broker/shovel/transfer_end.h"

namespace warren::shovel {

class Channel final : public TransferEnd {
 public:
  // Deliveries are charged to `allowance`. It is null for a channel that only publishes.
  // The broker lists the connection under `name`.
  Channel(std::shared_ptr<AsyncEvent> event, std::shared_ptr<Allowance> allowance,
          const std::string& name, bool wants_native_frames = false);
  // A channel on a shared connection. open() needs no `connect_in_process`. disconnect(), close()
  // and the destructor close only the channel, and the broker requeues its messages. After close()
  // or a connection error, create a new Channel. After a channel error, reopen() is enough.
  // A channel for declarations and bindings has Side::source and no allowance. It needs an event of
  // its own if another coroutine than the engine's uses it. That event is notified when it fails.
  Channel(std::shared_ptr<AsyncEvent> event, std::shared_ptr<Allowance> allowance, std::string name,
          std::shared_ptr<ConnectionPool> pool, Side side);
  ~Channel() override { connection_->close(); }

  // Closes the channel and opens a new one. On success the broker has processed everything that was
  // sent on the old channel, and has requeued its unacknowledged messages.
  asio::awaitable<Outcome<>> reopen() override;
  void for_each_body(const std::function<void(Body&)>& visit) override;
  asio::awaitable<Outcome<>> subscribe(Subscription subscription) override;
  bool cancel() override;
  void acknowledge_through(const Message& last, std::uint64_t count) override;
  void acknowledge(std::uint64_t tag) override;
  void discard_deliveries() override;
  asio::awaitable<Outcome<>> select_confirms() override;
  std::uint64_t publish(const Message& message, bool mandatory) override;
  bool is_congested() const override { return is_congested(connection_->unsent_bytes()); }
  bool is_blocked() const override { return connection_->blocked_reason().has_value(); }
  bool is_blocked_on_memory() const override;

  // Sends a method and waits up to a minute for its reply.
  template <typename Reply>
  asio::awaitable<Outcome<Reply>> call(amqp::Method request);
  // Buffers the method until flush().
  void send(const amqp::Method& method);
  // Waits up to a minute for the next reply of this type, and skips others. With send() it
  // pipelines many requests in one round trip.
  template <typename Reply>
  asio::awaitable<Outcome<Reply>> receive();
  // These three REQUIRE: open() has succeeded.
  ChannelNumber number() const;
  // From connection.start, for example "cluster_name", "product" and "version".
  const amqp::FieldTable& server_properties() const;
  // What the channels of this connection have found out about the broker.
  std::map<std::string, bool, std::less<>>& connection_facts();
  // The reply code with which the broker has closed the connection, such as 403 or 503; or else 0.
  std::uint16_t connection_close_code() const;
  // The largest properties that fit into the broker's frames, in bytes.
  std::size_t properties_limit() const;
  // Messages keep their native slices; see amqp_codec/native_frames.h.
  bool has_native_frames() const { return is_in_process_ || connection_->has_native_frames(); }

 private:
  // A body is written in pieces, as the socket accepts them.
  struct Unwritten {
    Body body;
    std::uint64_t offset = 0;
    std::vector<amqp::Method> methods;  // deferred, because they must not interrupt the body
  };

  asio::awaitable<Outcome<amqp::Method>> reply(std::uint32_t wanted);
  amqp_client::BasicConnection& connection() override { return *connection_; }
  void prepare(Uri& uri) override;
  bool is_congested(std::size_t unsent_bytes) const;
  void write_body();
  void on_written(std::size_t bytes);
  bool on_frame(const amqp::Frame& frame);
  void on_method(amqp::Method method);
  void begin_content(const auto& delivery);

  std::shared_ptr<amqp_client::Connection> connection_;
  std::optional<DeliveryReader> deliveries_;
  Unwritten unwritten_;
  std::string consumer_tag_;
  std::uint64_t published_ = 0;
  bool is_open_ = false;  // from channel.open-ok until either side sends channel.close
  bool is_in_process_ = false;
  bool discards_deliveries_ = false;
};

template <typename Reply>
asio::awaitable<Outcome<Reply>> Channel::call(amqp::Method request) {
  if (inbox_.error.empty()) send(request);
  co_return co_await receive<Reply>();
}

template <typename Reply>
asio::awaitable<Outcome<Reply>> Channel::receive() {
  Outcome<amqp::Method> answer = co_await reply(Reply::info.key());
  if (!answer) co_return std::unexpected(answer.error());
  co_return std::get<Reply>(*std::move(answer));
}

}  // namespace warren::shovel
