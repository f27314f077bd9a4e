// Channel: one AMQP channel. It decides when each of its frames runs, and how it closes. While a
// method waits for the cluster, later frames of this channel wait too; other channels go on. Owned
// by its connection's Channels; its reactor. Source: AMQP 0-9-1 §1.5, §2.2.5.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include "broker/base/fifo.h"
#include "broker/protocols/amqp091/consuming.h"
#include "broker/protocols/amqp091/publishing.h"
#include "broker/protocols/amqp091/topology.h"
#include "broker/service/callback_guard.h"
#include "broker/service/channel.h"
#include "broker/service/client_description.h"

namespace warren::amqp091 {

class Channel final : private service::ChannelSink {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // An error that ends the connection.
    virtual void fail(ChannelNumber channel, const Error& error,
                      const amqp::MethodInfo& method) = 0;
    // The client has sent channel.close: finish() is due, and then close-ok.
    virtual void on_client_close(ChannelNumber channel) = 0;
    // Its number is free. It is destroyed later.
    virtual void forget(ChannelNumber channel) = 0;
    // Adjusts the bytes of waiting frames. A negative value subtracts.
    virtual void add_backlog(std::int64_t bytes) = 0;
  };

  Channel(Owner& owner, service::Client& client, MethodWriter answers, bool supports_cancel_notify);

  void on_frame(const amqp::Frame& frame);
  // Runs the frames that wait, as far as the turn and the output have room.
  void run_backlog();
  void write_confirms() { publishing_.write_confirms(); }
  Publishing& publishing() { return publishing_; }
  // Processes the frames read so far, then releases everything. `done` runs once the cluster has
  // confirmed that.
  void finish(std::function<void()> done);
  // Releases everything immediately. The channel's messages are requeued.
  void abort();
  void rest();
  service::ChannelDescription describe(const service::ListingRequest& request) const;

 private:
  enum class State : std::uint8_t {
    open,
    returning,  // after an error: channel.close is sent once its messages are back in their queues
    closing,    // channel.close is sent
    released
  };
  struct WaitingFrame {
    amqp::FrameType type;
    std::string payload;
  };

  void run(const amqp::Frame& frame);
  void run_method(std::string_view payload);
  template <typename M>
  Result<void> dispatch(const M& method);
  Result<void> on(const amqp::ChannelOpen&);
  Result<void> on(const amqp::ChannelFlow& method);
  Result<void> on(const amqp::ChannelClose&);
  Result<void> on(const amqp::AccessRequest&);
  bool breaks_into_commit(const amqp::Frame& frame) const;
  Fifo<WaitingFrame> take_backlog();

  void on_refused(const Error& error, Cause cause) override;
  void on_ready() override { run_backlog(); }
  void raise(const Error& error, const amqp::MethodInfo& method);
  void on_returned(const amqp::ChannelClose& close);
  void run_closing(amqp::FrameType type, std::string_view payload);
  void try_release();
  void release(State next, std::function<void()> done);

  Owner& owner_;
  service::Client& client_;
  const MethodWriter answers_;
  State state_ = State::open;
  bool deaf_ = false;  // the client has closed it: later frames are ignored
  bool running_backlog_ = false;
  const amqp::MethodInfo* method_ = nullptr;  // the last method run; it may still be waiting
  Fifo<WaitingFrame> backlog_;
  std::function<void()> finished_;
  Publishing publishing_;
  Topology topology_;
  Consuming consuming_;
  service::Channel service_channel_;
  service::CallbackGuard guard_;
};

}  // namespace warren::amqp091
