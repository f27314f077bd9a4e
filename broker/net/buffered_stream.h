// BufferedStream: a Stream with an input buffer, an output queue and heartbeats, for protocols with
// long-lived connections. It keeps at most one read and one write pending, and frees its buffers
// while the connection is idle. On a WebSocket connection it adds and removes the frames.
// Owned by the protocol's connection; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "broker/base/clock.h"
#include "broker/net/heartbeat.h"
#include "broker/net/input_buffer.h"
#include "broker/net/output_queue.h"
#include "broker/net/stream.h"
#include "broker/runtime/reactor.h"

namespace warren::net {

class LoginTicket;

class BufferedStream {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // input() has new bytes. Reading continues only with the next read().
    virtual void on_input() = 0;
    // A write has completed. Writing continues only with the next write().
    virtual void on_written() = 0;
    virtual void on_broken(std::string_view why) = 0;
    // Input that has already arrived can still be read.
    virtual void on_write_failed(std::string_view why) { on_broken(why); }
    // The full size of the first unread frame if it is incomplete, and 0 otherwise.
    virtual std::size_t partial_frame_bytes() const = 0;
  };
  struct Counters {
    std::uint64_t received_bytes = 0, reads = 0, writes = 0;
  };

  // The reactor and the budget outlive this.
  BufferedStream(Stream stream, runtime::Reactor& reactor, InputBudget& budget,
                 Milliseconds stall_timeout);
  ~BufferedStream();
  // Begins to read. Each pending operation keeps the owner alive, and the owner must own this.
  void start(std::weak_ptr<Owner> owner);
  // The same for a stream from release(). The owner gets `received` as its first input.
  // REQUIRES: that fits into a new input buffer.
  void resume(const std::shared_ptr<Owner>& owner, std::string_view received);
  // Gives up the stream; this object then acts as if closed. REQUIRES: no operation is pending.
  Stream release();

  // Until on_logged_in(), the input buffer grows only as far as the ticket allows. It may be null.
  void limit_input(std::shared_ptr<LoginTicket> ticket) { login_ticket_ = std::move(ticket); }
  bool is_before_login() const { return login_ticket_ != nullptr; }
  // Releases the ticket. REQUIRES: is_before_login().
  void on_logged_in();
  // The owner wants input, and the peer has not sent it.
  bool awaits_input();

  const ConnectionInfo& info() const { return stream_.info(); }
  InputBuffer& input() { return input_; }
  OutputQueue& output() { return output_; }
  Heartbeat& heartbeat() { return heartbeat_; }
  const Heartbeat& heartbeat() const { return heartbeat_; }
  const Counters& counters() const { return counters_; }

  // Both do nothing while such an operation is pending. write() returns whether it began one.
  void read();
  bool write();
  // Called when the owner pauses reading. Frees an empty input buffer if memory is scarce.
  void pause();
  // For use while memory for output is scarce: estimates the bytes that a write would take at once.
  std::size_t scarce_send_room();
  std::size_t kernel_bytes() {
    return stream_.unread_bytes().value_or(0) + stream_.unacknowledged_bytes().value_or(0);
  }
  bool peer_has_closed() { return stream_.peer_has_closed(); }
  Milliseconds request_age() { return stream_.request_age(); }
  void reset_on_close() { stream_.reset_on_close(); }
  void shutdown_send();
  void close();

  struct Conditions {
    bool heartbeats_allowed = false;
    // Why the owner is not reading, if it is not:
    bool throttled = false;        // it waits for the server itself, so silence is no timeout
    bool blocked = false;          // by an alarm, which may last indefinitely
    bool awaiting_reader = false;  // the peer must first read its output
  };
  // Called periodically. Reports a dead peer through on_broken(). Returns true if the owner should
  // send a heartbeat now.
  bool check_peer(BootTime now, Conditions conditions);
  // Called periodically. Frees the buffers and returns true if there was no traffic since the
  // previous call.
  bool release_buffers_if_idle();
  // True if there was no traffic between the last release and the last call above.
  bool is_idle() const { return idle_ && traffic_at_release_ == traffic_at_check_; }

 private:
  struct WebSocket;

  // Empty if the read must wait for the login's budget, and is repeated later.
  std::span<char> make_room(const std::shared_ptr<Owner>& owner);
  void on_read(Owner& owner, boost::system::error_code error, std::span<char> bytes);
  void read_websocket_frames(Owner& owner, std::span<char> bytes);
  bool write_websocket_frames();
  void continue_websocket_write();
  void send_websocket_close();
  void record_kernel_progress(BootTime now);

  runtime::Reactor& reactor_;
  Stream stream_;
  std::weak_ptr<Owner> owner_;
  InputBuffer input_;
  OutputQueue output_;
  std::unique_ptr<WebSocket> websocket_;  // null on other connections
  std::shared_ptr<LoginTicket> login_ticket_;
  Heartbeat heartbeat_;
  Counters counters_;
  BootTime probed_at_{0};
  // Bytes received and sent, at the previous idle check and when the buffers were last freed.
  std::uint64_t traffic_at_check_ = 0, traffic_at_release_ = 0;
  bool reading_ = false;
  bool idle_ = false;  // waits for input without holding a buffer
};

}  // namespace warren::net
