// Connection: one STOMP client. It decides when frames are read, and how the connection ends. It
// keeps itself alive until it is closed; lives on its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/common/client_connection.h"
#include "broker/protocols/stomp/commands.h"
#include "broker/protocols/stomp/handshake.h"
#include "broker/protocols/stomp/input.h"

namespace warren::stomp {

class Connection final : public protocols::ClientConnection<Settings, Output> {
 public:
  Connection(const Shared& shared, net::Stream stream, net::ConnectionSlot slot);

  // Closes the socket without sending a frame.
  void close() override;

 private:
  enum class State : std::uint8_t {
    connecting,
    running,
    finishing,   // the client has sent DISCONNECT, or is gone: its earlier frames are completing
    releasing,   // its acks are being committed, and its temporary queues deleted
    hanging_up,  // the last bytes go out, and the broker disconnects
    closed
  };

  bool awaits_cluster() const;
  bool is_paused() const;
  void on_input() override;
  std::size_t partial_frame_bytes() const override { return input_.partial_head_bytes(); }
  void take_input();
  bool take_head();
  bool take_piece();
  void on_first_frame(const Head& head);
  void on_connected();

  void on_turn_end() override;
  void go_on() override;
  void on_body(ChannelNumber, const Bytes& bytes, bool last) override {
    output_.add_body(bytes, last);
  }
  void on_tick(BootTime now) override;

  void on_ended(const Error& why) override { report(failure_of(why)); }
  void report(const Failure& failure);
  void on_broken(std::string_view why) override;
  void on_write_failed(std::string_view why) override;
  void stop_writing(std::string_view why);
  void finish();
  void on_released();
  void enter(State state);

  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const override;

  ConnectionContext context_;
  Input input_;
  Handshake handshake_;
  std::unique_ptr<Commands> commands_;  // null until the client has logged in
  std::optional<std::string> disconnect_receipt_;
  State state_ = State::connecting;
  BootTime deadline_;        // applies unless it is running with an open socket
  bool is_broken_ = false;   // the socket is closed in both directions
  bool was_paused_ = false;  // when it last took input
};

}  // namespace warren::stomp
