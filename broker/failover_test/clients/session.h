// Session: one AMQP 0-9-1 connection with its channel, from the login to its end. A derived class
// publishes or consumes. It never blocks. Lives on the test's thread; its owner polls it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp_client/connection.h"
#include "broker/failover_test/plan.h"

namespace warren::failover_test {

// The state shared by all clients of a test.
struct Context {
  boost::asio::io_context& io;
  const std::vector<Node>& nodes;
  Load load;
  std::chrono::steady_clock::time_point start = std::chrono::steady_clock::now();

  Time now() const {
    return std::chrono::duration_cast<Time>(std::chrono::steady_clock::now() - start);
  }
};

// The requests of a client that declares its queue on each connection, as frameworks do.
std::deque<amqp::Method> after_declaring(const amqp::QueueDeclare& queue,
                                         std::deque<amqp::Method> requests);

class Session {
 public:
  enum class State : std::uint8_t { opening, ready, retiring, closing, ended };

  // The session is ready once the broker has answered each of `requests`, within `timeout`.
  Session(const Context& context, std::size_t node, std::deque<amqp::Method> requests,
          Time timeout);
  virtual ~Session() { connection_->close(); }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Enforces the deadlines, and lets the derived class send.
  void tick();
  // Finishes what is in progress, and then closes.
  void retire();
  // Another session of its client has taken over.
  virtual void on_replaced() { retire(); }

  State state() const { return state_; }
  std::size_t node() const { return node_; }
  bool was_ready() const { return was_ready_; }
  // Whether the broker can have received a request.
  bool has_logged_in() const { return has_logged_in_; }
  const std::string& end_reason() const { return end_reason_; }
  // Set if the latest reply was queue.declare-ok.
  const std::optional<amqp::QueueDeclareOk>& declared() const { return declared_; }
  // When the newest message was published that this session has seen confirmed or delivered.
  Time newest_message() const { return newest_message_; }
  const std::optional<std::string>& blocked_reason() const { return connection_->blocked_reason(); }

 protected:
  const Context& context() const { return context_; }
  amqp_client::Connection& connection() const { return *connection_; }
  void note_message(Time published) { newest_message_ = std::max(newest_message_, published); }
  void begin_close();
  void end(std::string reason);

 private:
  // Called at each tick while the session is ready or retiring.
  virtual void on_tick() {
    if (state_ == State::retiring) begin_close();
  }
  // Gets each method that is not a reply to one of the first requests.
  virtual void on_method(const amqp::Method&) {}
  // Gets the body of the message that the previous method has announced.
  virtual void on_body(std::string_view) {}
  virtual void on_end() {}

  void handle_frame(const amqp::Frame& frame);
  void handle_method(const amqp::Method& method);
  void send_next_request();

  const Context& context_;
  const std::size_t node_;
  const std::shared_ptr<amqp_client::Connection> connection_;
  std::deque<amqp::Method> requests_;
  State state_ = State::opening;
  Time deadline_;  // of every state but ready
  bool has_logged_in_ = false, was_ready_ = false;
  std::string end_reason_;
  std::optional<amqp::QueueDeclareOk> declared_;
  Time newest_message_ = Time::min();
  std::string body_;
  std::uint64_t missing_body_bytes_ = 0;
};

}  // namespace warren::failover_test
