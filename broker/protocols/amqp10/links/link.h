// Link: the life cycle that all links share, from attach to detach. A link that uses the service
// has a channel of its own, so its waits never delay other links. Owned by its session, which
// never destroys it from inside a callback; lives on the connection's reactor.
// Source: AMQP 1.0 §2.6.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include "broker/protocols/amqp10/connection_context.h"
#include "broker/protocols/amqp10/description.h"
#include "broker/protocols/amqp10/session_flow.h"
#include "broker/protocols/amqp10/unsettled_deliveries.h"
#include "broker/service/callback_guard.h"

namespace warren::amqp10 {

class ResponseLink;

class Link {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // Ends the session or the connection.
    virtual void fail(const Failure& why) = 0;
    // Calls on_turn_end() of that link at the end of the next turn that is not already ending.
    virtual void schedule(std::uint32_t handle) = 0;
    // Null if the session has none of that name.
    virtual ResponseLink* find_response_link(std::string_view name) const = 0;
  };
  struct Place {
    ConnectionContext& context;
    Owner& session;
    SessionFlow& flow;
    UnsettledDeliveries& unsettled;
    std::uint32_t handle;  // in the frames that the broker sends
  };
  // The highest value among a session's links applies.
  enum class AlarmPolicy : std::uint8_t { indifferent, close_window, keep_window_open };

  Link(const Place& place, const Attach& attach);
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;
  virtual ~Link();

  // `attach` was decoded from `performative`. It is answered now or later.
  void start(const Attach& attach, Value performative);
  void on_detach(const Detach& detach);
  // Requests on_turn_end(), which idle links do not get.
  void wake() {
    poll();
    client().work_budget().touch();
  }
  void on_turn_end();
  // Completes the work that the client has asked for, then releases everything.
  void finish();
  // Releases everything at once, because the session has ended. No frame follows the call.
  void abort();
  void fail(const Failure& why);
  void check(const Checked<void>& result) {
    if (!result) fail(result.error());
  }

  const Place& place() const { return place_; }
  const std::string& name() const { return name_; }
  ChannelNumber channel_number() const { return channel_number_; }
  bool is_open() const { return state_ == State::open; }
  // The cluster has committed the link's settlements and publishes.
  bool is_released() const { return state_ == State::released; }
  bool has_ended() const { return detach_sent_ && detach_received_; }

  // These REQUIRE: is_open().
  virtual void on_flow(const Flow& flow) = 0;
  virtual Checked<void> on_transfer(const Transfer& transfer, std::string_view payload) = 0;
  virtual void on_window_opened() {}
  virtual void on_tick(BootTime) {}
  virtual void rest() {}
  virtual AlarmPolicy alarm_policy() const { return AlarmPolicy::indifferent; }
  virtual void describe(SessionDescription& description) const = 0;

 protected:
  ConnectionContext& context() const { return place_.context; }
  service::Client& client() const { return place_.context.client; }
  // Like wake(), but waits until something else makes the connection active.
  void poll() {
    if (!std::exchange(is_scheduled_, true)) place_.session.schedule(place_.handle);
  }
  bool is_answered() const { return request_.empty(); }
  // The client's attach, and an answer that accepts its termini. Their views are valid until
  // answer(). REQUIRES: not is_answered().
  Attach request() const;
  Attach default_answer() const;
  // Ends the session if the frame is too large for the client.
  void answer(const Attach& attach);
  // Adds an error to the answer to the client's detach.
  void fail_detach(const Failure& why);

 private:
  enum class State : std::uint8_t { open, finishing, releasing, released };

  // Must lead to answer() or fail().
  virtual Checked<void> open(const Attach& attach) = 0;
  // Called at the end of a turn after wake() or poll(), once the link is answered.
  virtual void flush() = 0;
  // The client closes the open link without an error, which also ends its terminus.
  virtual void on_close_requested() {}
  // True if release() would interrupt nothing.
  virtual bool is_done() const = 0;
  // Called once. `done` may run before it returns.
  virtual void release(const std::function<void()>& done) = 0;

  void begin_release();
  void drop_request();
  void write_detach(const std::optional<AmqpError>& error);

  const Place place_;
  const std::string name_;
  const ChannelNumber channel_number_;
  std::string request_;  // the encoded attach, until it is answered
  State state_ = State::open;
  bool detach_sent_ = false, detach_received_ = false;
  bool is_scheduled_ = false;
  bool closes_ = true;  // false: the client has detached without closing
  std::unique_ptr<AmqpError> detach_error_;
  service::CallbackGuard guard_;
};

}  // namespace warren::amqp10
