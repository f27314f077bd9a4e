// Channel: an AMQP 0-9-1 source or destination: one channel, on a connection of its own or on one
// of a ConnectionPool. One thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/shovel/channel_carrier.h"
#include "broker/shovel/connection_pool.h"
#include "broker/shovel/delivery_reader.h"
#include "broker/shovel/frame_spool.h"
#include "broker/shovel/transfer_end.h"

namespace warren::shovel {

class Channel final : public TransferEnd, private ChannelCarrier::Member {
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
  ~Channel() override { release(); }

  // Closes the channel and opens a new one. On success the broker has processed everything that was
  // sent on the old channel, and has requeued its unacknowledged messages.
  asio::awaitable<Outcome<>> reopen() override;
  asio::awaitable<void> disconnect() override;
  void flush() override;
  void for_each_body(const std::function<void(Body&)>& visit) override;
  asio::awaitable<Outcome<>> subscribe(Subscription subscription) override;
  bool cancel() override;
  void acknowledge_through(const Message& last, std::uint64_t count) override;
  void acknowledge(std::uint64_t tag) override;
  void acknowledge_all(const std::vector<std::uint64_t>& tags) override;
  bool resume() override;
  bool is_paused() override;
  void discard_deliveries() override;
  asio::awaitable<Outcome<>> select_confirms() override;
  std::uint64_t publish(const Message& message, bool mandatory) override;
  bool is_congested() const override;
  bool is_blocked() const override;
  bool is_blocked_on_memory() const override;

  // Sends a method and waits up to a minute for its reply.
  template <typename Reply>
  asio::awaitable<Outcome<Reply>> call(amqp::Method request);
  // Buffers the method until flush(). It is dropped if the channel is closed, because the broker
  // would answer it by closing the connection.
  void send(const amqp::Method& method);
  // Waits up to a minute for the next reply of this type, and skips others. With send() it
  // pipelines many requests in one round trip.
  template <typename Reply>
  asio::awaitable<Outcome<Reply>> receive();
  // Like subscribe(), but basic.consume-ok arrives in the inbox.
  void begin_subscribe(const Subscription& subscription);

  // These five REQUIRE: open() has succeeded.
  ChannelNumber number() const { return number_; }
  // From connection.start, for example "cluster_name", "product" and "version".
  const amqp::FieldTable& server_properties() const;
  // The channels of this connection share their findings about the broker here.
  std::map<std::string, bool, std::less<>>& connection_facts() { return carrier_->facts(); }
  // The largest properties that fit into the broker's frames, in bytes.
  std::size_t properties_limit() const;
  // Messages keep their native slices; see amqp_codec/native_frames.h.
  bool has_native_frames() const;

  // The reply code with which the broker has closed the connection, such as 403 or 503; or else 0.
  std::uint16_t connection_close_code() const;
  // The broker has closed the connection because of a method that this channel had just sent.
  bool may_have_closed_connection() const;
  // Call before open(), so that the pool gives this channel a connection of its own.
  void avoid_sharing() { sharing_->is_private = true; }

 private:
  using Phase = ChannelCarrier::Phase;
  struct Sharing {
    std::shared_ptr<ConnectionPool> pool;
    std::string name;
    Side side = Side::source;
    std::shared_ptr<Allowance> allowance;
    bool is_private = false;
  };

  amqp_client::BasicConnection& connection() override { return carrier_->connection(); }
  void prepare(Uri& uri) override;
  asio::awaitable<void> connect(Uri uri, ConnectInProcess connect_in_process) override;
  void release() override;
  asio::awaitable<Outcome<>> close_channel();
  asio::awaitable<Outcome<amqp::Method>> reply(std::uint32_t wanted);
  bool on_frame(const amqp::Frame& frame) override;
  void on_change() override { event_->notify(); }
  void on_closed(const amqp_client::CloseReason& reason) override { close(reason.summary); }
  bool take_frame(const amqp::Frame& frame);
  void on_method(amqp::Method method);
  void on_nack(const amqp::BasicNack& nack);
  void end_channel(std::uint16_t code, std::string text);
  void begin_content(const auto& delivery);

  std::optional<Sharing> sharing_;
  std::shared_ptr<ChannelCarrier> carrier_;  // of a shared connection, null until open()
  ChannelNumber number_;
  std::optional<DeliveryReader> deliveries_;
  std::optional<FrameSpool> spool_;  // only for deliveries on a shared connection
  std::string consumer_tag_;
  std::optional<std::string> arriving_token_;  // for the next nack
  std::shared_ptr<const std::string> last_token_;
  std::uint64_t published_ = 0;
  std::uint32_t unanswered_method_ = 0;  // the key of the last request, until a reply arrives
  Phase phase_ = Phase::closed;
  bool is_attached_ = false, is_in_process_ = false;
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
