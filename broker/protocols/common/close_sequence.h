// CloseSequence: how a client's connection ends, in every messaging protocol. It keeps the phase
// and its deadline, handles a failed socket, and decides when to hang up. The protocol writes the
// frames, and finishes or aborts its channels. Owned by a ClientConnection; lives on its reactor.
//
//   open -> finishing -> releasing -> draining or hanging_up -> closed    the client leaves
//   any of the first three -> [awaiting_answer] -> hanging_up -> closed   the broker ends it
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "broker/net/buffered_stream.h"
#include "broker/protocols/common/bounded_output.h"
#include "broker/protocols/common/connection_settings.h"
#include "broker/runtime/log.h"
#include "broker/service/client.h"

namespace warren::protocols {

enum class Phase : std::uint8_t {
  open,             // including the handshake
  finishing,        // the client has asked to close, or is gone: its earlier requests complete
  releasing,        // its acks are committed, and its exclusive queues are deleted
  awaiting_answer,  // the broker has sent an error, which the client should acknowledge
  draining,         // the last bytes go out, and the client disconnects
  hanging_up,       // the last bytes go out, and the broker disconnects
  closed
};

class CloseSequence {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual bool is_handshake_complete() const = 0;
    virtual std::string log_name() const = 0;
    // Asked after a write has failed. If false, input that is still in the socket is dropped.
    virtual bool keeps_reading() const = 0;
    // True if the protocol has no closing handshake, so that a closed socket is not a failure.
    virtual bool leaves_by_disconnecting() const { return false; }
    // The handshake's deadline has passed. This is repeated until the protocol completes the
    // handshake, or leaves the phase `open`.
    virtual void on_handshake_timeout() = 0;
    // Nothing more can be read or written. The protocol processes the input that it has buffered,
    // now or in later turns, and then calls finish(). This may be called more than once.
    virtual void on_socket_lost() = 0;
    // Called for each new phase except `releasing`. The protocol frees the memory of unfinished
    // input.
    virtual void on_closing() = 0;
    // Closes all channels without waiting. This may be called more than once.
    virtual void abort_channels() = 0;
    // release() has succeeded. The protocol writes its last frame, and calls drain() or hang_up().
    virtual void on_released() = 0;
    // The last call. The socket and all channels are closed.
    virtual void on_closed() = 0;
  };
  // All outlive the sequence.
  struct Parts {
    const ConnectionSettings& settings;
    net::BufferedStream& stream;
    BoundedOutput& output;
    service::Client& client;
  };

  CloseSequence(Owner& owner, Parts parts, BootTime handshake_deadline)
      : owner_(owner), with_(parts), deadline_(handshake_deadline) {}

  Phase phase() const { return phase_; }
  bool is_open() const { return phase_ == Phase::open; }
  // The client gets no further frame, not even an error.
  bool has_sent_last_frame() const { return phase_ > Phase::releasing; }
  // The socket is closed in both directions.
  bool is_socket_lost() const { return is_socket_lost_; }
  BootTime deadline() const { return deadline_; }

  // REQUIRES: is_open().
  void finish() { enter(Phase::finishing, with_.settings.close_timeout); }
  // Ends `finishing`, and does nothing in any other phase. Both phases share one deadline, unless
  // the protocol calls renew_deadline(). REQUIRES: all channels are closed.
  void release() {
    if (phase_ != Phase::finishing) return;
    phase_ = Phase::releasing;
    with_.client.close([this] { on_client_closed(); });
  }
  void renew_deadline() { deadline_ = now() + with_.settings.close_timeout; }
  void drain() { enter(Phase::draining, with_.settings.disconnect_grace); }
  void hang_up() {
    end_output();
    enter(Phase::hanging_up, with_.settings.disconnect_grace);
  }
  // The client sees the end of the stream as soon as the output is sent, whatever the phase.
  void end_output() { ends_output_ = true; }

  // These two end the connection with an error, and do not wait for the client's requests.
  // REQUIRES: !has_sent_last_frame().
  void abort_and_await_answer(Milliseconds timeout) {
    enter(Phase::awaiting_answer, timeout);
    abort_work();
  }
  void abort_and_hang_up() {
    hang_up();
    abort_work();
  }

  // Closes the socket without sending anything more.
  void close() {
    if (phase_ == Phase::closed) return;
    enter(Phase::closed, {});
    with_.output.close();
    owner_.abort_channels();
    owner_.on_closed();
  }

  // Writes the output. Call it at the end of each turn, and after each write.
  void flush() {
    with_.output.flush();
    if (!with_.output.is_open()) [[unlikely]]
      return continue_without_output();
    if (ends_output_ && with_.output.size() == 0) with_.stream.shutdown_send();
  }

  // Called periodically. Returns true if the deadline has passed, which ends the connection.
  bool check_deadline(BootTime time) {
    const bool is_in_handshake = is_open() && !owner_.is_handshake_complete();
    const bool has_deadline = is_in_handshake || !is_open() || !with_.output.is_open();
    if (!has_deadline || time < deadline_) return false;
    if (is_in_handshake)
      owner_.on_handshake_timeout();
    else
      close();
    return true;
  }

  // A client may send its last frames and close without reading. They are still in the socket.
  void on_write_failed(std::string_view why) {
    if (!is_running() || is_socket_lost_) return on_broken(why);
    if (with_.output.is_open()) renew_deadline();
    with_.output.discard();
    with_.client.work_budget().touch();
    if (!owner_.keeps_reading()) on_broken(why);
  }

  void on_broken(std::string_view why) {
    if (has_sent_last_frame()) return close();
    if (!std::exchange(is_socket_lost_, true) && is_running()) {
      if (owner_.leaves_by_disconnecting())
        runtime::log_info("{}: closed by the client", owner_.log_name());
      else
        runtime::log_warning("{}: {}", owner_.log_name(), why);
      if (with_.output.is_open()) renew_deadline();
    }
    with_.output.close();
    with_.client.work_budget().touch();
    owner_.on_socket_lost();
  }

 private:
  BootTime now() const { return with_.client.context().reactor().now(); }
  bool is_running() const { return is_open() && owner_.is_handshake_complete(); }

  void enter(Phase phase, Milliseconds timeout) {
    phase_ = phase;
    deadline_ = now() + timeout;
    owner_.on_closing();
    with_.client.work_budget().touch();
  }

  void abort_work() {
    owner_.abort_channels();
    with_.client.close([] {});
  }

  // The call may come from a channel, so a connection without output is closed by the next flush().
  void on_client_closed() {
    if (phase_ != Phase::releasing) return;
    if (with_.output.is_open())
      owner_.on_released();
    else
      hang_up();
  }

  void continue_without_output() {
    if (has_sent_last_frame()) return close();
    if (is_open() && !is_socket_lost_ && !owner_.keeps_reading())
      on_broken("the socket failed while the client was blocked");
  }

  Owner& owner_;
  const Parts with_;
  BootTime deadline_;  // does not apply while the connection is running and can write
  Phase phase_ = Phase::open;
  bool ends_output_ = false;
  bool is_socket_lost_ = false;
};

}  // namespace warren::protocols
